package io.millrace.simulation.removal;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.record.BatchBlocks;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Writes and deletes records as users do, and knows without asking the cluster which ones a reader must get, may get, and must not get,
 * now or after a restore to an earlier moment. Each event has a number, by which moments are compared.
 */
final class Ledger {
    static final String TIERED = "tiered";
    static final String COMPACTED = "compacted";
    static final Duration RETENTION = Duration.ofMinutes(3);

    private static final long NEVER = Long.MAX_VALUE;

    final List<Partition> partitions = List.of(
            new Partition(TIERED, 0, new ArrayList<>()),
            new Partition(TIERED, 1, new ArrayList<>()),
            new Partition(COMPACTED, 0, new ArrayList<>()));

    private final SimulatedCluster cluster;
    private final Set<Long> aborted = new HashSet<>();
    private long transaction = 1;
    private long events;

    record Moment(long event, long millis, long firstUndecided) {}

    /** The offset of a record is its index. */
    record Partition(String topic, int number, List<Written> records) {}

    static final class Written {
        String key;
        String text;
        long transaction;
        Moment moment;

        /** The event from which the record may be gone. */
        long mayGo = NEVER;

        /** The event from which it must be gone. */
        long mustGo = NEVER;

        /** Whether an erasure of it has succeeded, so that no restore may bring it back. */
        boolean isErased;
    }

    Ledger(SimulatedCluster cluster) throws IOException {
        this.cluster = cluster;
        cluster.createTopic(TIERED, 2, Map.of("retention.ms", String.valueOf(RETENTION.toMillis())));
        cluster.createTopic(
                COMPACTED,
                1,
                Map.of(
                        "cleanup.policy",
                        "compact",
                        "min.cleanable.dirty.ratio",
                        "0.01",
                        "max.compaction.lag.ms",
                        "5000"));
    }

    Moment now() {
        return new Moment(++events, cluster.now(), transaction);
    }

    ShardInfo shard(Partition partition) {
        return cluster.shard(partition.topic(), partition.number());
    }

    ShardView view(Partition partition) {
        return cluster.group(shard(partition).group())
                .replica()
                .shard(shard(partition).uid())
                .orElseThrow();
    }

    void write(Partition partition, boolean transactional, String... keys) {
        BatchBuilder batch = new BatchBuilder(64, false);
        List<Written> records = new ArrayList<>();
        for (String key : keys) {
            Written record = new Written();
            record.key = key;
            record.moment = now();
            record.text = key + "=" + events;
            record.transaction = transactional ? transaction : 0;
            records.add(record);
            batch.add(new BatchRecord(
                    StandardCharsets.UTF_8.encode(key),
                    StandardCharsets.UTF_8.encode(String.valueOf(events)),
                    RecordHeaders.NONE,
                    cluster.now()));
        }
        GroupCommand.Builder command = GroupCommand.newBuilder();
        BlockAppend.Builder block = command.getAppendBuilder()
                .setArrivalMillis(cluster.now())
                .addBlocksBuilder()
                .setShardUid(shard(partition).uid())
                .setBlock(ByteString.copyFrom(BatchBlocks.of(batch, BatchCompression.NONE, 0)));
        if (transactional) {
            block.getTransactionBuilder().setNumber(transaction).setProducerId(1);
        }
        GroupResult result =
                cluster.group(shard(partition).group()).commit(command.build()).result();
        if (((GroupResult.Appended) result).blocks().get(0) instanceof AppendOutcome.Stored stored) {
            assertThat(stored.first().offset()).isEqualTo(partition.records().size());
            partition.records().addAll(records);
        }
    }

    void endTransaction(boolean commits) {
        GroupCommand.Builder command = GroupCommand.newBuilder();
        if (commits) {
            command.getEndTransactionsBuilder().addCommitted(transaction);
        } else {
            command.getEndTransactionsBuilder().addAborted(transaction);
            aborted.add(transaction);
        }
        SimulatedCluster.GROUPS.forEach(group -> cluster.group(group).commit(command.build()));
        transaction++;
    }

    /** Sends DeleteRecords to a group that has the shard, which may be a stale choice. */
    void deleteRecords(Partition partition, SimulatedGroup group, long before) {
        long uid = shard(partition).uid();
        GroupCommand.Builder command = GroupCommand.newBuilder();
        command.getTrimShardsBuilder().addTrimsBuilder().setShardUid(uid).setFirstOffset(before);
        if (group.replica().shard(uid).isPresent()
                && group.commit(command.build()).result() instanceof GroupResult.Done) {
            removed(
                    partition,
                    0,
                    before,
                    group.replica().shard(uid).orElseThrow().offsets().first() >= before);
        }
    }

    void removed(Partition partition, long from, long to, boolean confirmed) {
        events++;
        for (Written record : partition.records().subList((int) from, (int) to)) {
            record.mayGo = Math.min(record.mayGo, events);
            record.mustGo = Math.min(record.mustGo, confirmed ? events : NEVER);
        }
    }

    /** An erasure also takes the key out of the objects of earlier backups. */
    void erasing(String topic, String key) {
        records(topic, key).forEach(record -> record.mayGo = 0);
    }

    void erased(String topic, String key) {
        events++;
        records(topic, key).forEach(record -> {
            record.mustGo = Math.min(record.mustGo, events);
            record.isErased = true;
        });
    }

    /** A restored cluster must have no erased record, however old its backup is. */
    void checkErased(SimulatedCluster restored, String subject) {
        for (Partition partition : partitions) {
            assertThat(restored.read(partition.topic(), partition.number()).keySet())
                    .as("erased offsets of %s-%d in %s", partition.topic(), partition.number(), subject)
                    .noneMatch(offset -> partition.records().get(offset.intValue()).isErased);
        }
    }

    /** All removals that were accepted must have taken effect by now. */
    void settle() {
        events++;
        partitions.stream()
                .flatMap(partition -> partition.records().stream())
                .filter(record -> record.mayGo < NEVER)
                .forEach(record -> record.mustGo = Math.min(record.mustGo, events));
    }

    private Stream<Written> records(String topic, String key) {
        return partitions.stream()
                .filter(partition -> partition.topic().equals(topic))
                .flatMap(partition -> partition.records().stream())
                .filter(record -> record.key.equals(key));
    }

    /** Accounts for every record in a cluster that must be as this one was at a moment, apart from later writes. */
    void check(SimulatedCluster checked, Moment moment, String subject) {
        check(checked, moment, moment, partition -> Long.MAX_VALUE, subject);
    }

    /**
     * Accounts for every record in a cluster that was recovered from parts of different ages.
     *
     * @param oldest what was removed before this moment must be gone
     * @param promisedBelow returns the offset from which the records of a partition may be missing
     */
    void check(
            SimulatedCluster checked,
            Moment oldest,
            Moment moment,
            ToLongFunction<Partition> promisedBelow,
            String subject) {
        for (Partition partition : partitions) {
            ShardInfo shard = checked.shard(partition.topic(), partition.number());
            ShardView view =
                    checked.group(shard.group()).replica().shard(shard.uid()).orElseThrow();
            Map<Long, String> read = checked.read(partition.topic(), partition.number());
            Set<String> superseded = new HashSet<>();
            for (long offset = partition.records().size() - 1; offset >= 0; offset--) {
                Written record = partition.records().get((int) offset);
                String text = read.remove(offset);
                boolean committed =
                        record.transaction < moment.firstUndecided() && !aborted.contains(record.transaction);
                boolean due = committed && record.moment.event() < moment.event();
                boolean obsolete = partition.topic().equals(COMPACTED)
                        ? (due || (checked.hasRunSinceRestore && text != null)) && !superseded.add(record.key)
                        : record.moment.millis()
                                < (checked.hasRunSinceRestore ? checked.now() : moment.millis()) - RETENTION.toMillis();
                boolean waits = offset >= view.offsets().stable()
                        && offset < view.offsets().end();
                String fault = "";
                if (text == null) {
                    fault = due
                                    && offset < promisedBelow.applyAsLong(partition)
                                    && !obsolete
                                    && !waits
                                    && record.mayGo > moment.event()
                            ? "is lost"
                            : "";
                } else if (!text.equals(record.text)) {
                    fault = "has become " + text;
                } else if (!committed) {
                    fault = "was not committed";
                } else if (record.mustGo < oldest.event()) {
                    fault = "was removed and is back";
                }
                if (!fault.isEmpty()) {
                    throw new AssertionError("In %s, the record %s at offset %d of %s-%d %s."
                            .formatted(subject, record.text, offset, partition.topic(), partition.number(), fault));
                }
            }
            assertThat(read).as("records that nobody wrote").isEmpty();
        }
        assertThat(checked.violations).isEmpty();
    }
}
