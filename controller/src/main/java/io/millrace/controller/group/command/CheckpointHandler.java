package io.millrace.controller.group.command;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.LeasePosition.Processed;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.LeasePositionState;
import io.millrace.proto.storage.v1.StoreCheckpointsCommand;
import io.millrace.proto.storage.v1.StoredCheckpoint;
import io.millrace.proto.storage.v1.TransactionLease;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checkpoints: only by the present holder (INV-7), and never back (INV-8). Repeating one does no harm. */
public final class CheckpointHandler {

    private CheckpointHandler() {}

    public static CoordinationOutcome decide(
            CoordinationState before, MetadataImage image, long nowMillis, StoreCheckpointsCommand command) {
        CoordinationState state = before;
        List<CoordinationRecord> records = new ArrayList<>();
        List<Optional<Refused>> refusals = new ArrayList<>(command.getEntriesCount());
        for (StoredCheckpoint entry : command.getEntriesList()) {
            String group = command.getGroups(entry.getGroup());
            Optional<Lease> lease = state.group(group).flatMap(it -> it.lease(entry.getShardUid()));
            if (lease.isEmpty()) {
                refusals.add(Optional.of(
                        state.group(group).isEmpty()
                                ? GroupRefusals.groupNotFound(group)
                                : GroupRefusals.noLease(group, entry.getShardUid())));
                continue;
            }
            Optional<Refused> refusal = entry.hasPrepared()
                    ? againstPreparing(lease.get(), image, entry)
                    : against(lease.get(), image, entry.getEpoch(), CoordinationCodec.decode(entry.getPosition()));
            refusals.add(refusal);
            Lease next = refusal.isEmpty() ? after(lease.get(), entry, nowMillis) : lease.get();
            if (!next.equals(lease.get())) {
                CoordinationRecord moved = CoordinationCodec.encode(group, next);
                records.add(moved);
                state = state.apply(List.of(moved));
            }
        }
        return new CoordinationOutcome.Accepted(records, new CoordinationOutcome.Answer.Checkpoints(refusals));
    }

    /**
     * Checks the lease of a transaction's command, and returns the changes that store its checkpoint, if it has one.
     *
     * @throws GroupException with UNKNOWN_MEMBER_ID if the lease is lost, or INVALID_REQUEST for a wrong position
     */
    public static List<CoordinationRecord> inTransaction(
            CoordinationState state, MetadataImage image, long nowMillis, TransactionLease fence) {
        Lease lease = state.group(fence.getGroup())
                .flatMap(group -> group.lease(fence.getShardUid()))
                .filter(it -> it.isHeldAt(fence.getEpoch()))
                .orElseThrow(() -> GroupError.UNKNOWN_MEMBER_ID.because("The worker no longer holds its lease of group "
                        + fence.getGroup() + " with epoch " + fence.getEpoch() + "."));
        if (fence.getCheckpoint().isEmpty()) {
            return List.of();
        }
        LeasePosition position;
        try {
            position = CoordinationCodec.decode(LeasePositionState.parseFrom(fence.getCheckpoint()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the checkpoint of a transaction is corrupt", e);
        }
        Optional<Refused> refusal = against(lease, image, fence.getEpoch(), position);
        if (refusal.isPresent()) {
            throw GroupError.INVALID_REQUEST.because(refusal.get().message());
        }
        return List.of(CoordinationCodec.encode(fence.getGroup(), lease.at(position, nowMillis)));
    }

    private static Lease after(Lease lease, StoredCheckpoint entry, long nowMillis) {
        if (entry.hasPrepared()) {
            return lease.preparing(CoordinationCodec.decode(entry.getPrepared()));
        }
        LeasePosition position = CoordinationCodec.decode(entry.getPosition());
        return lease.position().equals(position) ? lease : lease.at(position, nowMillis);
    }

    private static Optional<Refused> againstPreparing(Lease lease, MetadataImage image, StoredCheckpoint entry) {
        return lease.isHeldAt(entry.getEpoch())
                ? misplaced(
                        image,
                        lease,
                        CoordinationCodec.decode(entry.getPrepared().getEnd()))
                : Optional.of(GroupRefusals.leaseLost(lease.shard(), entry.getEpoch(), lease));
    }

    private static Optional<Refused> against(Lease lease, MetadataImage image, long token, LeasePosition position) {
        // Who has ended a shard holds it no more; the same worker may ask again because it did not get the answer.
        if (lease.isFinished() && lease.epoch() == token && position instanceof LeasePosition.ShardEnd) {
            return Optional.empty();
        }
        if (!lease.isHeldAt(token)) {
            return Optional.of(GroupRefusals.leaseLost(lease.shard(), token, lease));
        }
        if (position.isBefore(lease.position())) {
            return Optional.of(GroupRefusals.goesBack(lease.shard()));
        }
        return misplaced(image, lease, position);
    }

    /** A position that the shard does not have. */
    static Optional<Refused> misplaced(MetadataImage image, Lease lease, LeasePosition position) {
        Optional<ShardInfo> shard = image.stream(lease.streamUid()).flatMap(stream -> stream.shard(lease.shard()));
        if (position instanceof LeasePosition.ShardEnd) {
            // A shard that the metadata no longer has ends where its holder says.
            return shard.isPresent() && shard.get().isOpen() && !isBeingSealed(image, lease)
                    ? Optional.of(GroupRefusals.stillOpen(lease.shard()))
                    : Optional.empty();
        }
        if (!(position instanceof Processed processed)) {
            return Optional.of(new Refused(
                    ErrorCode.VALIDATION, "A checkpoint must be a record or the shard's end, not a start position."));
        }
        if (shard.isEmpty()) {
            return Optional.of(new Refused(
                    ErrorCode.RESOURCE_NOT_FOUND,
                    "Shard " + lease.shard() + " no longer exists, because its records have expired."));
        }
        boolean own = processed.number().shardNumber() == lease.shard().number()
                && processed.number().epochSeconds() == shard.get().epochSeconds();
        return own ? Optional.empty() : Optional.of(GroupRefusals.notInShard(lease.shard(), processed.number()));
    }

    /** The shard's group has sealed it, and its readers have seen the end, before the metadata says so. */
    private static boolean isBeingSealed(MetadataImage image, Lease lease) {
        return image.processes().values().stream()
                .filter(process -> process.streamUid() == lease.streamUid())
                .anyMatch(process -> process instanceof ProcessInfo.Resharding resharding
                        && resharding.steps().stream()
                                .anyMatch(step -> step.parents().contains(lease.shard())));
    }
}
