package io.millrace.controller.group.state;

import io.millrace.common.id.ShardId;
import io.millrace.common.record.SequenceNumber;
import io.millrace.controller.group.state.LeasePosition.Processed;
import io.millrace.proto.storage.v1.ConsumerGroupState;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.GroupSettingsState;
import io.millrace.proto.storage.v1.LeaseGone;
import io.millrace.proto.storage.v1.LeasePositionState;
import io.millrace.proto.storage.v1.LeaseState;
import io.millrace.proto.storage.v1.PreparedState;
import io.millrace.proto.storage.v1.ProcessedState;
import io.millrace.proto.storage.v1.RecordCounts;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/** Groups, leases and their parts to and from the messages of {@code millrace.storage.v1} that commands and records have. */
public final class CoordinationCodec {

    private CoordinationCodec() {}

    /** The record of a group, which leaves its leases out. */
    public static CoordinationRecord encode(ConsumerGroup group) {
        ConsumerGroupState.Builder state = ConsumerGroupState.newBuilder()
                .setName(group.name())
                .setCreatedMillis(group.createdMillis())
                .setCreator(group.creator())
                .setUsedMillis(group.usedMillis())
                .setSettings(encode(group.settings()));
        group.streams().forEach((stream, start) -> state.putStreams(stream, encode(start)));
        if (!group.counts().equals(RecordCounts.getDefaultInstance())) {
            state.setCounts(group.counts());
        }
        return CoordinationRecord.newBuilder().setGroup(state).build();
    }

    public static ConsumerGroup decode(ConsumerGroupState state, PMap<Long, Lease> leases) {
        Map<String, LeasePosition> streams = new TreeMap<>();
        state.getStreamsMap().forEach((stream, start) -> streams.put(stream, decode(start)));
        return new ConsumerGroup(
                state.getName(),
                state.getCreatedMillis(),
                decode(state.getSettings()),
                TreePMap.from(streams),
                leases,
                state.getCounts(),
                state.getCreator(),
                state.getUsedMillis());
    }

    /** The record of a group's lease. */
    public static CoordinationRecord encode(String group, Lease lease) {
        LeaseState.Builder state = LeaseState.newBuilder()
                .setGroup(group)
                .setShardUid(lease.shardUid())
                .setStreamUid(lease.streamUid())
                .setShard(lease.shard().number())
                .setOwner(lease.owner())
                .setEpoch(lease.epoch())
                .setPosition(encode(lease.position()))
                .setPositionMillis(lease.positionMillis());
        lease.prepared().map(CoordinationCodec::encode).ifPresent(state::setPrepared);
        return CoordinationRecord.newBuilder().setLease(state).build();
    }

    /** The record of a lease that is no more. */
    public static CoordinationRecord gone(String group, long shardUid) {
        return CoordinationRecord.newBuilder()
                .setLeaseGone(LeaseGone.newBuilder().setGroup(group).setShardUid(shardUid))
                .build();
    }

    /** A lease as its record has it. */
    public static Lease decode(LeaseState state) {
        return new Lease(
                state.getShardUid(),
                state.getStreamUid(),
                new ShardId(state.getShard()),
                state.getOwner(),
                state.getEpoch(),
                decode(state.getPosition()),
                state.getPositionMillis(),
                state.hasPrepared() ? Optional.of(decode(state.getPrepared())) : Optional.empty());
    }

    public static PreparedState encode(Prepared prepared) {
        return PreparedState.newBuilder()
                .setEnd(encode(prepared.end()))
                .setState(prepared.state())
                .setKept(prepared.kept())
                .build();
    }

    /** Reads what {@link #encode(Prepared)} wrote. */
    public static Prepared decode(PreparedState state) {
        return new Prepared(decode(state.getEnd()), state.getState(), state.getKept());
    }

    public static LeasePositionState encode(LeasePosition position) {
        LeasePositionState.Builder state = LeasePositionState.newBuilder();
        if (position instanceof LeasePosition.TrimHorizon) {
            state.setTrimHorizon(true);
        } else if (position instanceof LeasePosition.AtTimestamp at) {
            state.setTimestampMillis(at.millis());
        } else if (position instanceof Processed processed) {
            state.setProcessed(processed(processed));
        } else {
            state.setShardEnd(true);
        }
        return state.build();
    }

    private static ProcessedState processed(Processed position) {
        ProcessedState.Builder state = ProcessedState.newBuilder()
                .setEpochSeconds(position.number().epochSeconds())
                .setShard(position.number().shardNumber())
                .setOffset(position.number().offset());
        if (position.subSequence() != Processed.WHOLE) {
            state.setSubSequence(position.subSequence());
        }
        return state.build();
    }

    /** @throws IllegalArgumentException for a position of a newer version: this replica must not go on */
    public static LeasePosition decode(LeasePositionState state) {
        return switch (state.getPositionCase()) {
            case TRIM_HORIZON -> LeasePosition.TRIM_HORIZON;
            case TIMESTAMP_MILLIS -> new LeasePosition.AtTimestamp(state.getTimestampMillis());
            case PROCESSED -> processed(state.getProcessed());
            case SHARD_END -> LeasePosition.SHARD_END;
            case POSITION_NOT_SET ->
                throw new IllegalArgumentException(
                        "a lease position was written by a newer version; upgrade this server");
        };
    }

    private static LeasePosition processed(ProcessedState state) {
        return new Processed(
                new SequenceNumber(state.getEpochSeconds(), state.getShard(), state.getOffset()),
                state.hasSubSequence() ? state.getSubSequence() : Processed.WHOLE);
    }

    public static GroupSettingsState encode(GroupSettings settings) {
        return GroupSettingsState.newBuilder()
                .setFailoverMillis(settings.failover().toMillis())
                .setDrainMillis(settings.drain().toMillis())
                .setReadMode(
                        switch (settings.readMode()) {
                            case NOT_SAID -> 0;
                            case POLLING -> 1;
                            case FAN_OUT -> 2;
                        })
                .build();
    }

    public static GroupSettings decode(GroupSettingsState state) {
        return new GroupSettings(
                Duration.ofMillis(state.getFailoverMillis()),
                Duration.ofMillis(state.getDrainMillis()),
                switch (state.getReadMode()) {
                    case 1 -> ReadMode.POLLING;
                    case 2 -> ReadMode.FAN_OUT;
                    default -> ReadMode.NOT_SAID;
                });
    }
}
