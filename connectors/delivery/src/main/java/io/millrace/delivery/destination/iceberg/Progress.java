package io.millrace.delivery.destination.iceberg;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.millrace.client.ConsumerRecord;
import io.millrace.delivery.format.RetryCommit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.iceberg.TableMetadata;

/**
 * What one version of a table says about a delivery, in properties that begin with {@code millrace.ID.}. They change only
 * together with a new snapshot, because REST catalogs detect no conflicts between properties alone. Immutable.
 */
final class Progress {

    private static final String SHARD = "shardId-";

    /** Precedes the ID of a shard whose offsets a restore has skipped. Earlier versions read only its last position. */
    private static final String GAPS = "gaps.";
    /** The numbers of the shards whose positions were removed, as in {@code 0-17,19-19}. */
    private static final String EXPIRED_SHARDS = "expired-shards";
    /** The table has all records of those shards that arrived up to this time. A restore can bring a shard back with later ones. */
    private static final String EXPIRED_UNTIL = "expired-until";

    private static final String LAST_RETRY = "last-retry";
    private static final String OLDEST_UPLOAD = "oldest-upload";
    private static final String PENDING_ERRORS = "pending-errors";
    private static final Pattern PENDING_ERRORS_KEY = Pattern.compile("millrace\\.([\\w-]+)\\." + PENDING_ERRORS);

    private final Map<String, String> properties;
    private final String prefix;

    Progress(Map<String, String> properties, String deliveryId) {
        this.properties = properties;
        prefix = "millrace." + deliveryId + ".";
    }

    /** Returns the IDs of the deliveries that have committed to a table, including deleted ones. */
    static List<String> deliveryIds(Map<String, String> properties) {
        return properties.keySet().stream()
                .map(PENDING_ERRORS_KEY::matcher)
                .filter(Matcher::matches)
                .map(key -> key.group(1))
                .toList();
    }

    private Optional<String> get(String name) {
        return Optional.ofNullable(properties.get(prefix + name)).filter(value -> !value.isEmpty());
    }

    private long millis(String name) {
        return get(name).map(Long::parseLong).orElse(0L);
    }

    /** Returns a copy of what the table has of a shard. */
    ShardProgress of(String shardId) {
        return get(shardId)
                .map(last -> ShardProgress.parse(
                        Position.parse(last), get(GAPS + shardId).orElse("")))
                .orElseGet(ShardProgress::new);
    }

    /** Returns a test for whether a record of a shard has been delivered. */
    Predicate<Position> delivered(ConsumerRecord ofShard) {
        ShardProgress shard = of(ofShard.shardId());
        if (!shard.isEmpty()) {
            return shard::contains;
        }
        long until = millis(EXPIRED_UNTIL);
        boolean hasExpired = expiredShards().contains(ofShard.sequenceNumber().shardNumber());
        return record -> hasExpired && record.arrivalMillis() <= until;
    }

    /** Returns whether {@link #delivered} gives the same results for some shards as in another version. */
    boolean agreesWith(Progress other, Set<String> shardIds) {
        return Stream.concat(names(shardIds), Stream.of(EXPIRED_SHARDS, EXPIRED_UNTIL))
                .allMatch(name -> get(name).equals(other.get(name)));
    }

    private static Stream<String> names(Set<String> shardIds) {
        return shardIds.stream().flatMap(id -> Stream.of(id, GAPS + id));
    }

    /** Returns the time before which files may no longer be committed, so that unused ones can be deleted. */
    long oldestUpload() {
        return millis(OLDEST_UPLOAD);
    }

    /** Returns the name of the file with the records that the last commit rejected. */
    Optional<String> pendingErrors() {
        return get(PENDING_ERRORS);
    }

    /** @param identity that of the table */
    Optional<RetryCommit> lastRetry(String identity) {
        return get(LAST_RETRY).map(stored -> RetryCommit.parse(identity, stored));
    }

    /** Records that a commit is a retry of errors. */
    void retried(TableMetadata.Builder next, RetryCommit commit) {
        next.setProperties(Map.of(prefix + LAST_RETRY, commit.stored()));
    }

    /** Returns the positions of records that arrived before a time, by shard ID. */
    Map<String, Position> positionsBefore(long millis) {
        Map<String, Position> positions = new TreeMap<>();
        properties.forEach((key, value) -> {
            if (key.startsWith(prefix + SHARD)
                    && of(key.substring(prefix.length())).latestArrivalMillis() < millis) {
                positions.put(key.substring(prefix.length()), Position.parse(value));
            }
        });
        return positions;
    }

    /** Records that files from before a time may no longer be committed. */
    void limitUploads(TableMetadata.Builder next, long oldestUpload) {
        next.setProperties(Map.of(prefix + OLDEST_UPLOAD, Long.toString(Math.max(oldestUpload(), oldestUpload))));
    }

    /** Records a commit. The previous commit's errors must have been published. */
    void advance(TableMetadata.Builder next, Map<String, ShardProgress> ends, Optional<String> errors) {
        Map<String, String> changed = new HashMap<>();
        ends.forEach((shardId, shard) -> {
            changed.put(prefix + shardId, shard.last().toString());
            if (!shard.gaps().equals(get(GAPS + shardId).orElse(""))) {
                changed.put(prefix + GAPS + shardId, shard.gaps());
            }
        });

        changed.put(prefix + PENDING_ERRORS, errors.orElse(""));
        next.setProperties(changed);
    }

    /**
     * Replaces the positions of expired shards with their numbers, which still keep a server that was frozen from repeating
     * their records.
     *
     * @param untilMillis all their records arrived before this time
     */
    void forget(TableMetadata.Builder next, Map<String, Position> expired, long untilMillis) {
        if (expired.isEmpty()) {
            return;
        }
        RangeSet<Integer> numbers = expiredShards();
        expired.values().stream()
                .map(position -> position.sequence().shardNumber())
                .forEach(number -> numbers.add(Range.closedOpen(number, number + 1)));
        String ranges = numbers.asRanges().stream()
                .map(range -> range.lowerEndpoint() + "-" + (range.upperEndpoint() - 1))
                .collect(Collectors.joining(","));
        next.removeProperties(names(expired.keySet())
                .map(name -> prefix + name)
                .filter(properties::containsKey)
                .collect(Collectors.toSet()));
        next.setProperties(Map.of(
                prefix + EXPIRED_SHARDS,
                ranges,
                prefix + EXPIRED_UNTIL,
                Long.toString(Math.max(millis(EXPIRED_UNTIL), untilMillis))));
    }

    /** Returns the numbers of the shards whose positions were removed. */
    RangeSet<Integer> expiredShards() {
        RangeSet<Integer> numbers = TreeRangeSet.create();
        get(EXPIRED_SHARDS).stream()
                .flatMap(ranges -> Stream.of(ranges.split(",", -1)))
                .map(range -> range.split("-", -1))
                .forEach(ends ->
                        numbers.add(Range.closedOpen(Integer.parseInt(ends[0]), Integer.parseInt(ends[1]) + 1)));
        return numbers;
    }
}
