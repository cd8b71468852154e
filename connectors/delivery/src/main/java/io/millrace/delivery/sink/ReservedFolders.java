package io.millrace.delivery.sink;

import io.millrace.objectstore.Place;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The folders of the tier and of backups, which the outputs of users must leave alone although the server's credentials reach them.
 * Their neighbors are free, so one bucket can serve all three. Buckets are compared by name, because a store can have several
 * addresses, and letter case is ignored, as some file systems do. Immutable.
 */
public final class ReservedFolders {

    public static final ReservedFolders NONE = new ReservedFolders(List.of());

    /** A tier also has the folders of the clusters from which this one was restored. */
    private static final Pattern CLUSTER_ID = Pattern.compile("[0-9a-f]{32}");

    /** A backup, its draft, or the files that incremental backups share. */
    private static final Pattern BACKUP = Pattern.compile("\\d{8}t\\d{6}z(?:\\..+)?|shared-records");

    private static final Pattern STORE_URL = Pattern.compile("(?:s3://|azure://[^/]+/)(.+)");
    private static final String BUCKETS = "buckets:";
    private static final String FILES = "files:";

    /** The folders in {@code parent} whose names match. */
    private record Rule(List<String> parent, Pattern names, String owner) {}

    private final List<Rule> rules;

    private ReservedFolders(List<Rule> rules) {
        this.rules = rules;
    }

    /**
     * Resolves the symbolic links of directories.
     *
     * @param lastBackup the path or URL of a backup, whose whole series is reserved
     */
    static ReservedFolders of(Optional<Place> tier, Optional<String> lastBackup) {
        List<Rule> rules = new ArrayList<>();
        tier.ifPresent(place -> rules.add(new Rule(root(place, place.bucket()), CLUSTER_ID, "the cluster's tier")));
        lastBackup
                .map(ReservedFolders::series)
                .ifPresent(it -> rules.add(new Rule(it, BACKUP, "the cluster's backups")));
        return new ReservedFolders(List.copyOf(rules));
    }

    private static List<String> series(String backup) {
        String parent = backup.replaceFirst("[^/]*/*$", "");
        Matcher url = STORE_URL.matcher(parent);
        if (url.matches()) {
            return below(List.of(BUCKETS), url.group(1));
        }
        try {
            return below(List.of(FILES), real(Path.of(parent)).toString());
        } catch (InvalidPathException ofAnotherMachine) {
            return below(List.of(FILES), parent);
        }
    }

    /**
     * Returns the current folders. Paths are resolved only after a new backup, because a mount of the tier or of backups that hangs
     * must not hold up the outputs in other places.
     */
    public static Supplier<ReservedFolders> following(Optional<Place> tier, Supplier<Optional<String>> lastBackup) {
        record Resolved(Optional<String> backup, ReservedFolders folders) {}
        AtomicReference<@Nullable Resolved> last = new AtomicReference<>();
        return () -> {
            Optional<String> backup = lastBackup.get();
            Resolved known = last.get();
            if (known == null || !known.backup().equals(backup)) {
                known = new Resolved(backup, of(tier, backup));
                last.set(known);
            }
            return known.folders();
        };
    }

    /** Returns the position of a bucket, for {@link #owner}. */
    static List<String> root(Place place, String bucket) {
        return place.target() instanceof Place.Directory directory
                ? below(
                        List.of(FILES),
                        real(directory.path().resolve(bucket.equals("*") ? "" : bucket))
                                .toString())
                : below(List.of(BUCKETS), bucket);
    }

    private static Path real(Path path) {
        Path absolute = path.toAbsolutePath();
        try {
            return absolute.toRealPath();
        } catch (IOException missing) {
            Path parent = absolute.getParent();
            return parent == null ? absolute : real(parent).resolve(absolute.getFileName());
        }
    }

    /** Reads a path as the most lenient store would. */
    private static List<String> below(List<String> root, String path) {
        List<String> names = new ArrayList<>(root);
        for (String name : path.toLowerCase(Locale.ROOT).split("[/\\\\]", -1)) {
            if (name.equals("..")) {
                names.subList(Math.max(1, names.size() - 1), names.size()).clear();
            } else if (!name.isEmpty() && !name.equals(".")) {
                names.add(name);
            }
        }
        return names;
    }

    /** Returns for whom a key is reserved, or empty if it is free. */
    Optional<String> owner(List<String> root, String key) {
        List<String> names = below(root, key);
        if (!startsWith(names, root)) {
            return Optional.of("another bucket");
        }
        return rules.stream()
                .filter(rule -> names.size() > rule.parent().size()
                        && startsWith(names, rule.parent())
                        && rule.names().matcher(names.get(rule.parent().size())).matches())
                .map(Rule::owner)
                .findFirst();
    }

    private static boolean startsWith(List<String> names, List<String> prefix) {
        return names.size() >= prefix.size() && names.subList(0, prefix.size()).equals(prefix);
    }
}
