package io.millrace.controller.kafkagroup.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroupLimits;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.KafkaGroupRecord;
import io.millrace.proto.storage.v1.KafkaOffsetCommit;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.PendingOffsets;
import io.millrace.proto.storage.v1.TransactionOffsetCommit;
import io.millrace.proto.storage.v1.TransactionRecord;
import io.millrace.proto.storage.v1.TransactionState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Decides about the offsets of Kafka groups that a transaction holds. Pure. */
public final class TransactionOffsets {
    private TransactionOffsets() {}

    /**
     * @param pending all offsets that the transaction holds afterward
     * @param results one for each offset of the command
     */
    public record Added(List<PendingOffsets> pending, List<GroupError> results) {}

    /**
     * Adds offsets to a transaction. Limits are checked now, because the commit must not fail.
     *
     * @throws GroupException if the committer may not commit for the group
     */
    public static Added add(
            CoordinationState state,
            MetadataImage image,
            Stamp stamp,
            TransactionState transaction,
            TransactionOffsetCommit command) {
        String name = command.getGroup();
        KafkaGroupHandler.checkAvailable(name, "", state, image, stamp.quotas());
        checkCommitter(state.kafkaGroups().groupOrEmpty(name).requireKind(false), command.getCommit());

        List<PendingOffsets> pending = new ArrayList<>();
        Map<StreamPartition, KafkaOffsetState> offsets = new TreeMap<>();
        for (PendingOffsets held : transaction.getOffsetsList()) {
            if (held.getGroup().equals(name)) {
                held.getOffsetsList().forEach(offset -> offsets.put(StreamPartition.of(offset), offset));
            } else {
                pending.add(held);
            }
        }
        long room = KafkaGroupLimits.MAX_GROUP_BYTES - Transactions.offsetBytes(transaction);
        long sharedRoom = KafkaGroupLimits.MAX_CLUSTER_BYTES
                - state.kafkaGroups().offsetBytes()
                - state.transactions().offsetBytes();
        room = Math.min(room, sharedRoom);
        List<GroupError> results = new ArrayList<>();
        for (KafkaOffsetState offset : command.getCommit().getOffsetsList()) {
            StreamPartition partition = StreamPartition.of(offset);
            long growth = KafkaGroups.bytes(offset) - KafkaGroups.bytes(offsets.get(partition));
            GroupError result = KafkaGroupHandler.checkOffset(offset, image, growth, room);
            if (result == GroupError.NONE) {
                offsets.put(partition, offset);
                room -= growth;
            }
            results.add(result);
        }
        if (!offsets.isEmpty()) {
            pending.add(PendingOffsets.newBuilder()
                    .setGroup(name)
                    .addAllOffsets(offsets.values())
                    .build());
        }
        return new Added(pending, results);
    }

    /** Unlike a plain commit, this one is accepted during a rebalance, and from a producer that names no member. */
    private static void checkCommitter(KafkaGroup group, KafkaOffsetCommit commit) {
        int generation = commit.getGeneration();
        if (generation < 0
                && commit.getMemberId().isEmpty()
                && commit.getInstanceId().isEmpty()) {
            return;
        }
        try {
            group.checkCommitter(commit.getMemberId(), commit.getInstanceId(), generation);
        } catch (GroupException rejection) {
            if (rejection.error() == GroupError.STALE_MEMBER_EPOCH) {
                // Producers do not know the errors of the consumer protocol.
                throw GroupError.ILLEGAL_GENERATION.because(String.valueOf(rejection.getMessage()));
            }
            if (rejection.error() != GroupError.REBALANCE_IN_PROGRESS) {
                throw rejection;
            }
        }
    }

    /**
     * Returns the records that make a transaction's offsets those of their groups. A group that is missing is created.
     * Offsets are dropped if their stream was deleted, or if a group of another kind has taken the name.
     */
    public static List<CoordinationRecord> commit(
            CoordinationState state, MetadataImage image, Stamp stamp, TransactionState transaction) {
        List<KafkaGroupRecord.Builder> changes = new ArrayList<>();
        for (PendingOffsets pending : transaction.getOffsetsList()) {
            String name = pending.getGroup();
            if (state.kafkaGroups().shareGroup(name).isPresent()) {
                continue;
            }
            if (state.kafkaGroups().group(name).isEmpty()) {
                if (KafkaGroupHandler.isTaken(name, state, image)) {
                    continue;
                }
                changes.add(KafkaGroupHandler.creation(name, stamp));
            }
            KafkaGroup group = state.kafkaGroups().groupOrEmpty(name);
            KafkaGroupHandler.committed(group, pending.getOffsetsList(), image, stamp).stream()
                    .filter(offset -> StreamPartition.of(offset).exists(image)
                            || StreamPartition.of(offset)
                                    .keptTopic(image)
                                    .filter(StreamInfo::isDeleted)
                                    .isPresent())
                    .forEach(offset -> changes.add(KafkaGroups.recordOf(name).setOffset(offset)));
        }
        return changes.stream()
                .map(change ->
                        CoordinationRecord.newBuilder().setKafkaGroup(change).build())
                .toList();
    }

    /** Returns the records that remove a group's offsets from all open transactions, because later ones were committed. */
    static List<CoordinationRecord> supersede(
            Transactions transactions, String group, Set<StreamPartition> partitions) {
        List<CoordinationRecord> changes = new ArrayList<>();
        for (TransactionState transaction : transactions.unfinished().values()) {
            for (int i = 0; i < transaction.getOffsetsCount(); i++) {
                PendingOffsets pending = transaction.getOffsets(i);
                if (!pending.getGroup().equals(group)) {
                    continue;
                }
                List<KafkaOffsetState> kept = pending.getOffsetsList().stream()
                        .filter(offset -> !partitions.contains(StreamPartition.of(offset)))
                        .toList();
                if (kept.size() < pending.getOffsetsCount()) {
                    TransactionState.Builder next = kept.isEmpty()
                            ? transaction.toBuilder().removeOffsets(i)
                            : transaction.toBuilder()
                                    .setOffsets(
                                            i,
                                            pending.toBuilder().clearOffsets().addAllOffsets(kept));
                    changes.add(
                            Transactions.recordOf(TransactionRecord.newBuilder().setState(next)));
                }
            }
        }
        return changes;
    }
}
