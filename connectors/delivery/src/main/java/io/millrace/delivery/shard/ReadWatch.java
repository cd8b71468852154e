package io.millrace.delivery.shard;

import io.millrace.client.ConsumerGroup.HeldShard;
import io.millrace.common.env.TimeSource;
import io.millrace.workers.Stall;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds shards that cannot be read. Their readers try again by themselves and tell the delivery nothing, but they count as behind, and give no
 * records. One thread.
 */
final class ReadWatch {

    /** Far longer than an election. */
    private static final Duration MAX_SILENCE = Duration.ofMinutes(1);

    private record Behind(long processed, long sinceMillis) {}

    private final TimeSource time;
    private Map<String, Behind> behind = new HashMap<>();

    ReadWatch(TimeSource time) {
        this.time = time;
    }

    /**
     * Looks again.
     *
     * @param wanted shards whose records the delivery would take now
     */
    Optional<Stall> stall(List<HeldShard> wanted) {
        long now = time.wallMillis();
        Map<String, Behind> still = new HashMap<>();
        for (HeldShard shard : wanted) {
            if (shard.millisBehindLatest() > 0) {
                String name = shard.stream() + "/" + shard.shardId();
                Behind before = behind.get(name);
                long processed = shard.processedRecords();
                still.put(
                        name, before != null && before.processed() == processed ? before : new Behind(processed, now));
            }
        }
        behind = still;
        return Stall.first(still.entrySet().stream()
                .filter(it -> now - it.getValue().sinceMillis() >= MAX_SILENCE.toMillis())
                .map(it -> new Stall(
                        Stall.Cause.SOURCE,
                        it.getValue().sinceMillis(),
                        it.getKey()
                                + ": the shard cannot be read; see this server's log and `millrace cluster status`")));
    }
}
