package io.millrace.common.metadata;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The streams that users have deleted, and whose records are still kept (ADR 0124). Each has the reserved name
 * {@code ~~NUMBER~MILLIS~UID~NAME}, which sorts after all valid names and by the number of the deletion. Below feature level 11,
 * it gets {@code ~MILLIS~UID~NAME}, which sorts before those. The formats are stored. Pure.
 */
public final class DeletedStreams {
    static final String MARK = "~";

    private static final String NUMBERED = MARK + MARK;
    private static final int PARTS = 4;

    private DeletedStreams() {}

    /** Returns the name that a stream gets when it is deleted. The number must exceed that of every earlier deletion. */
    public static String reservedName(StreamInfo stream, long nowMillis, long number) {
        return String.format(Locale.ROOT, "%s%016x%s", NUMBERED, number, reservedName(stream, nowMillis));
    }

    /** Returns a reserved name without a number. */
    public static String reservedName(StreamInfo stream, long nowMillis) {
        return String.format(Locale.ROOT, "~%015d~%d~%s", nowMillis, stream.uid(), stream.name());
    }

    /** Returns the name by which users know a stream, whether it is deleted or not. */
    public static String publicName(StreamInfo stream) {
        return stream.isDeleted() ? parts(stream)[PARTS - 1] : stream.name();
    }

    /** Returns when a deleted stream was deleted, in milliseconds since the epoch. */
    public static long deletedMillis(StreamInfo stream) {
        return Long.parseLong(parts(stream)[1]);
    }

    /**
     * Returns the name of any stream, with a corrected time of deletion if it has a numbered one. Other names stay, because their
     * times order them.
     */
    public static String withCorrectedTime(StreamInfo stream, LongUnaryOperator correction) {
        if (!stream.name().startsWith(NUMBERED)) {
            return stream.name();
        }
        String[] parts = parts(stream);
        parts[1] = String.format(Locale.ROOT, "%015d", correction.applyAsLong(deletedMillis(stream)));
        return NUMBERED + String.join(MARK, parts);
    }

    private static String[] parts(StreamInfo deleted) {
        String name = deleted.name();
        return name.substring(name.startsWith(NUMBERED) ? NUMBERED.length() : 0).split(MARK, PARTS);
    }

    /** Returns how many there are, including those that are being purged. */
    public static int count(MetadataImage image) {
        return image.index().deleted().size();
    }

    /** Returns those that are not being purged, in the order of their deletion. */
    public static List<StreamInfo> kept(MetadataImage image) {
        return image.streams().tailMap(MARK).values().stream()
                .filter(stream -> stream.status() != StreamStatus.DELETING)
                .toList();
    }

    /**
     * Returns those that a new stream of a name must fence: the last one that had it, even if it is being purged, and any whose fence is
     * unfinished. These differ if the clocks went back between two deletions without numbers.
     */
    public static List<StreamInfo> toFence(MetadataImage image, String name) {
        Predicate<StreamInfo> hadName = stream -> publicName(stream).equals(name);
        Optional<StreamInfo> last = image.index().deletedAs(name).stream().reduce((earlier, later) -> later);
        return Stream.concat(last.stream(), beingFenced(image).stream().filter(hadName))
                .distinct()
                .toList();
    }

    /** Returns those whose shards are not all fenced yet. */
    public static List<StreamInfo> beingFenced(MetadataImage image) {
        return image.processes().values().stream()
                .filter(ProcessInfo.Fencing.class::isInstance)
                .flatMap(process -> image.stream(process.streamUid()).stream())
                .toList();
    }

    /** Returns the kept one with a former name and a UID. */
    public static Optional<StreamInfo> find(MetadataImage image, String name, long uid) {
        return image.stream(uid)
                .filter(stream -> stream.isDeleted()
                        && stream.status() != StreamStatus.DELETING
                        && publicName(stream).equals(name));
    }

    /** Returns the kept ones that had a name. */
    public static List<StreamInfo> named(MetadataImage image, String name) {
        return image.index().deletedAs(name).stream()
                .filter(stream -> stream.status() != StreamStatus.DELETING)
                .toList();
    }
}
