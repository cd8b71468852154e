package io.millrace.controller.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.controller.command.Outcome.Refused;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Rules that several handlers share. Empty means: nothing against it. */
public final class Rules {

    private static final String NAME_PATTERN = "[a-zA-Z0-9_.-]+";
    private static final Pattern NAME = Pattern.compile(NAME_PATTERN);
    private static final Pattern TAG = Pattern.compile("[\\p{L}\\p{N}\\p{Z}\\s_./=+\\-%@:]*");
    private static final int MAX_NAME = 128;
    private static final int MAX_TAG_KEY = 128;
    private static final int MAX_TAG_VALUE = 256;
    private static final int MIN_RECORD_KIB = 1024;

    private Rules() {}

    public static Optional<Refused> name(String value, String path) {
        if (value.isEmpty()) {
            return Optional.of(CommandRefusals.constraint(value, path, "have length greater than or equal to 1"));
        }
        if (value.length() > MAX_NAME) {
            return Optional.of(
                    CommandRefusals.constraint(value, path, "have length less than or equal to " + MAX_NAME));
        }
        if (!hasNameCharacters(value)) {
            return Optional.of(
                    CommandRefusals.constraint(value, path, "satisfy regular expression pattern: " + NAME_PATTERN));
        }
        return Optional.empty();
    }

    /** Returns whether a text has at least one character, and only those that names may have. */
    public static boolean hasNameCharacters(String value) {
        return NAME.matcher(value).matches();
    }

    public static Optional<Refused> retention(Duration retention, Quotas quotas) {
        if (retention.compareTo(quotas.minRetention()) < 0) {
            return Optional.of(
                    CommandRefusals.invalid("Minimum allowed retention period is " + hours(quotas.minRetention())
                            + ". Requested retention period (" + hours(retention) + ") is too short."));
        }
        if (retention.compareTo(quotas.maxRetention()) > 0) {
            return Optional.of(
                    CommandRefusals.invalid("Maximum allowed retention period is " + hours(quotas.maxRetention())
                            + ". Requested retention period (" + hours(retention) + ") is too long."));
        }
        return Optional.empty();
    }

    public static Optional<Refused> recordSize(int kib, Quotas quotas) {
        if (kib < MIN_RECORD_KIB) {
            return Optional.of(CommandRefusals.constraint(
                    kib, "maxRecordSizeInKiB", "have value greater than or equal to " + MIN_RECORD_KIB));
        }
        if (kib > quotas.maxRecordKib()) {
            return Optional.of(CommandRefusals.constraint(
                    kib, "maxRecordSizeInKiB", "have value less than or equal to " + quotas.maxRecordKib()));
        }
        return Optional.empty();
    }

    /** Checks new tags by themselves; their number is checked against the stream's. */
    public static Optional<Refused> tags(Map<String, String> tags) {
        for (Map.Entry<String, String> tag : tags.entrySet()) {
            String key = tag.getKey();
            if (key.isEmpty() || length(key) > MAX_TAG_KEY) {
                return Optional.of(CommandRefusals.constraint(
                        tags, "tags", "satisfy constraint: Map keys must have length between 1 and " + MAX_TAG_KEY));
            }
            if (length(tag.getValue()) > MAX_TAG_VALUE) {
                return Optional.of(CommandRefusals.constraint(
                        tags,
                        "tags",
                        "satisfy constraint: Map value must have length less than or equal to " + MAX_TAG_VALUE));
            }
            if (!TAG.matcher(key).matches() || !TAG.matcher(tag.getValue()).matches()) {
                return Optional.of(CommandRefusals.badTagCharacters());
            }
        }
        return Optional.empty();
    }

    /** @param resource for example {@code stream orders} */
    public static Refused tooManyTags(String resource, int limit) {
        return CommandRefusals.invalid("Failed to add tags to " + resource + " under account " + CommandRefusals.ACCOUNT
                + " because a given " + resource.substring(0, resource.indexOf(' ')) + " cannot have more than " + limit
                + " tags associated with it.");
    }

    /** Open shards of all streams, and those that are about to open. */
    public static long committedShards(MetadataImage image) {
        long planned = 0;
        for (ProcessInfo process : image.processes().values()) {
            if (process instanceof ProcessInfo.Creating creating) {
                planned += creating.shards().size();
            } else if (process instanceof ProcessInfo.Resharding resharding) {
                int open = image.stream(process.streamUid())
                        .map(stream -> stream.openShards().size())
                        .orElse(0);
                planned += Math.max(0, plannedShards(resharding, open) - open);
            }
        }
        return image.openShardCount() + planned;
    }

    private static int plannedShards(ProcessInfo.Resharding resharding, int open) {
        if (resharding.targetCount() > 0) {
            return resharding.targetCount();
        }
        int growth = resharding.steps().stream()
                .mapToInt(step ->
                        (int) step.children().stream().filter(ShardInfo::isOpen).count()
                                - step.parents().size())
                .sum();
        return open + growth;
    }

    /** Refuses when a stream that has {@code before} open shards gets {@code after} of them and that is too many. */
    public static Optional<Refused> shardLimits(
            MetadataImage image, String stream, Quotas quotas, ShardCountChange change) {
        if (change.after() > quotas.shardsPerStream()) {
            return Optional.of(CommandRefusals.streamShardLimit(stream, change.after(), quotas.shardsPerStream()));
        }
        long committed = committedShards(image);
        long additional = (long) change.after() - change.before();
        if (additional > 0 && committed + additional > quotas.shardsPerCluster()) {
            return Optional.of(CommandRefusals.shardLimit(committed, quotas.shardsPerCluster(), additional));
        }
        return Optional.empty();
    }

    public static long creatingCount(MetadataImage image) {
        return image.processes().values().stream()
                .filter(process -> process instanceof ProcessInfo.Creating)
                .count();
    }

    /** Refuses when one more stream may not be CREATING. */
    public static Optional<Refused> streamsCreating(MetadataImage image, Quotas quotas) {
        long creating = creatingCount(image);
        return creating < quotas.streamsCreating()
                ? Optional.empty()
                : Optional.of(CommandRefusals.creatingLimit(creating, quotas.streamsCreating()));
    }

    /** Refuses when one more stream may not be in on-demand mode. */
    public static Optional<Refused> onDemandStreams(MetadataImage image, Quotas quotas) {
        long onDemand = image.onDemandStreamCount();
        return onDemand < quotas.onDemandStreams()
                ? Optional.empty()
                : Optional.of(CommandRefusals.onDemandLimit(onDemand, quotas.onDemandStreams()));
    }

    /** Rejects what would change the shards of a stream that Kafka clients write to. */
    public static Optional<Refused> notFixed(StreamInfo stream) {
        return stream.topic().isFixed()
                ? Optional.of(CommandRefusals.invalid("The shards of stream " + stream.name()
                        + " are fixed, because Kafka clients write to it. Add partitions with `millrace stream topic "
                        + stream.name()
                        + " --partitions N`, or end Kafka writes with `millrace stream topic " + stream.name()
                        + " --elastic`."))
                : Optional.empty();
    }

    /** Refuses a user's reshard of a stream that is fixed or in on-demand mode. */
    public static Optional<Refused> provisioned(StreamInfo stream) {
        return notMirror(stream)
                .or(() -> stream.capacity().mode() == StreamMode.PROVISIONED
                        ? notFixed(stream)
                        : Optional.of(CommandRefusals.onDemandMode(stream.name())));
    }

    /** Rejects what would change the shards of a mirror stream, which follow its source. */
    public static Optional<Refused> notMirror(StreamInfo stream) {
        return stream.isMirror()
                ? Optional.of(CommandRefusals.invalid(MirrorStreams.rejection(stream)))
                : Optional.empty();
    }

    /** The refusal for a stream that must be ACTIVE. */
    public static Optional<Refused> active(StreamInfo stream) {
        return switch (stream.status()) {
            case ACTIVE -> Optional.empty();
            case CREATING, DELETING, UPDATING -> Optional.of(CommandRefusals.notActive(stream));
        };
    }

    /** "36 hours"; what is not a whole number of hours is said in seconds. */
    public static String hours(Duration duration) {
        return duration.toSeconds() % 3600 == 0 ? duration.toHours() + " hours" : duration.toSeconds() + " seconds";
    }

    private static int length(String text) {
        return text.codePointCount(0, text.length());
    }

    /**
     * Open shards of a stream before and after a command.
     *
     * @param before number now; 0 for a new stream
     * @param after number wanted
     */
    public record ShardCountChange(int before, int after) {}
}
