package io.millrace.controller.group.command;

import com.google.protobuf.ByteString;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.Prepared;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.ForgetLeasesCommand;
import io.millrace.proto.storage.v1.GroupStreamStart;
import io.millrace.proto.storage.v1.JoinGroupCommand;
import io.millrace.proto.storage.v1.LeaseRelease;
import io.millrace.proto.storage.v1.ReleaseLeasesCommand;
import io.millrace.proto.storage.v1.ResetGroupCommand;
import io.millrace.proto.storage.v1.StoreCheckpointsCommand;
import io.millrace.proto.storage.v1.StoredCheckpoint;
import java.util.List;
import java.util.Optional;

/** Commands about consumer groups, and their parts, as tests write them. */
public final class Commands {

    private Commands() {}

    public static GroupStreamStart trimHorizon(String stream) {
        return GroupStreamStart.newBuilder()
                .setStream(stream)
                .setTrimHorizon(true)
                .build();
    }

    public static GroupStreamStart latest(String stream) {
        return GroupStreamStart.newBuilder().setStream(stream).setLatest(true).build();
    }

    public static GroupStreamStart at(String stream, long millis) {
        return GroupStreamStart.newBuilder()
                .setStream(stream)
                .setTimestampMillis(millis)
                .build();
    }

    public static CoordinationEntry join(String group, GroupSettings settings, GroupStreamStart... starts) {
        return CoordinationEntry.newBuilder()
                .setJoinGroup(JoinGroupCommand.newBuilder()
                        .setGroup(group)
                        .addAllStreams(List.of(starts))
                        .setSettings(CoordinationCodec.encode(settings)))
                .build();
    }

    public static CoordinationEntry reset(String group, GroupStreamStart... starts) {
        return CoordinationEntry.newBuilder()
                .setResetGroup(ResetGroupCommand.newBuilder().setGroup(group).addAllStreams(List.of(starts)))
                .build();
    }

    public static CoordinationEntry delete(String group) {
        return CoordinationEntry.newBuilder().setDeleteGroup(group).build();
    }

    public static CoordinationEntry forget(String group, Long... shardUids) {
        return CoordinationEntry.newBuilder()
                .setForgetLeases(
                        ForgetLeasesCommand.newBuilder().setGroup(group).addAllShardUids(List.of(shardUids)))
                .build();
    }

    public static CoordinationEntry move(LeaseMoves moves) {
        return CoordinationEntry.newBuilder().setMoveLeases(moves.build()).build();
    }

    public static CoordinationEntry release(String group, String worker, List<LeaseRelease> leases) {
        return CoordinationEntry.newBuilder()
                .setReleaseLeases(ReleaseLeasesCommand.newBuilder()
                        .setGroup(group)
                        .setWorker(worker)
                        .addAllLeases(leases))
                .build();
    }

    /** A lease that is given back, with its last checkpoint or none. */
    public static LeaseRelease lease(long shardUid, long epoch, Optional<LeasePosition> last) {
        LeaseRelease.Builder lease =
                LeaseRelease.newBuilder().setShardUid(shardUid).setEpoch(epoch);
        last.map(CoordinationCodec::encode).ifPresent(lease::setPosition);
        return lease.build();
    }

    public static CoordinationEntry store(String group, StoredCheckpoint... entries) {
        return CoordinationEntry.newBuilder()
                .setStoreCheckpoints(
                        StoreCheckpointsCommand.newBuilder().addGroups(group).addAllEntries(List.of(entries)))
                .build();
    }

    public static StoredCheckpoint checkpoint(long shardUid, long epoch, LeasePosition position) {
        return StoredCheckpoint.newBuilder()
                .setShardUid(shardUid)
                .setEpoch(epoch)
                .setPosition(CoordinationCodec.encode(position))
                .build();
    }

    public static StoredCheckpoint prepare(long shardUid, long epoch, LeasePosition end, String state) {
        return StoredCheckpoint.newBuilder()
                .setShardUid(shardUid)
                .setEpoch(epoch)
                .setPrepared(CoordinationCodec.encode(new Prepared(end, ByteString.copyFromUtf8(state))))
                .build();
    }
}
