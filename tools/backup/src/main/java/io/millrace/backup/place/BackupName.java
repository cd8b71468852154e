package io.millrace.backup.place;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The names of the folders of backups, such as {@code 20260701T020000Z.4711-9c01f3a2b7d4} (ADR 0131). The number orders the backups, the
 * random part keeps a name from being used again, and the time is for people. Below feature level 11, a name has only its time. Pure.
 */
public final class BackupName {
    /** Matches the time with which every name begins. */
    static final String TIME = "\\d{8}T\\d{6}Z";

    /** Matches every name, and has no groups. */
    public static final String FORM = TIME + "(?:\\.\\d{1,18}-[0-9a-f]{12})?";

    /** The pruner of 0.2.0 takes this folder for a backup that is still running, and so deletes no shared file. */
    public static final String GUARD = "99991231T235959Z";

    /** Puts the folders of backups and their drafts in order. Those without a number come first. */
    public static final Comparator<String> ORDER = Comparator.comparingLong(BackupName::number)
            .thenComparing(name -> isNumbered(name) ? name.substring(name.indexOf('-')) : name);

    private static final Pattern NAME = Pattern.compile(FORM);
    private static final Pattern NAME_OR_DRAFT = Pattern.compile(TIME + "(?:\\..+)?");
    private static final Pattern NUMBER = Pattern.compile(TIME + "\\.(\\d{1,18})-");
    private static final int RANDOM_DIGITS = 12;
    private static final DateTimeFormatter FORMAT =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

    private BackupName() {}

    /** Returns a name without a number. */
    public static String of(Instant began) {
        return FORMAT.format(began);
    }

    /** Returns a name with a positive number. */
    public static String of(Instant began, long number, long random) {
        return of(began) + "." + number + "-" + HexFormat.of().toHexDigits(random, RANDOM_DIGITS);
    }

    /** Returns whether a backup may have this name. */
    public static boolean isBackup(String folder) {
        return NAME.matcher(folder).matches();
    }

    /** Returns whether a backup may have given a folder its name. */
    public static boolean isBackupOrDraft(String folder) {
        return NAME_OR_DRAFT.matcher(folder).matches();
    }

    /** Returns the number of a backup or its draft, or 0 if it has none. */
    public static long number(String folder) {
        Matcher name = NUMBER.matcher(folder);
        return name.lookingAt() ? Long.parseLong(name.group(1)) : 0;
    }

    public static boolean isNumbered(String folder) {
        return number(folder) > 0;
    }

    public static boolean isBefore(String folder, String other) {
        return ORDER.compare(folder, other) < 0;
    }

    /** Returns the time with which the name of a backup or its draft begins. */
    public static Optional<Instant> began(String folder) {
        return isBackupOrDraft(folder) ? Optional.of(time(folder.split("\\.", 2)[0])) : Optional.empty();
    }

    /** Returns the time of a name without a number. */
    public static Instant time(String folder) {
        return FORMAT.parse(folder, Instant::from);
    }
}
