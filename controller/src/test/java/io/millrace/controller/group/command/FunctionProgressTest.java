package io.millrace.controller.group.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.Prepared;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.RecordCounts;
import io.millrace.proto.storage.v1.ShardProgress;
import io.millrace.proto.storage.v1.StoredCheckpoint;
import org.junit.jupiter.api.Test;

/** The progress of a function outlives checkpoints, handovers, snapshots and its shard. */
class FunctionProgressTest {

    private static final RecordCounts COUNTS =
            RecordCounts.newBuilder().setRead(9).setDelivered(5).setFiltered(1).build();

    private final Groups groups =
            new Groups().reading(Commands.trimHorizon("s")).assign("ann", 0);

    private CoordinationEntry progress(long epoch) {
        return Commands.store(
                Groups.GROUP,
                StoredCheckpoint.newBuilder()
                        .setShardUid(groups.shard(0).uid())
                        .setEpoch(epoch)
                        .setPrepared(CoordinationCodec.encode(new Prepared(
                                groups.at(0, 8),
                                ShardProgress.newBuilder()
                                        .setCounts(COUNTS)
                                        .build()
                                        .toByteString(),
                                true)))
                        .build());
    }

    private RecordCounts total() {
        return groups.state().group(Groups.GROUP).orElseThrow().totalCounts();
    }

    @Test
    void countsRemainAfterTheLeaseIsForgotten() {
        long uid = groups.shard(0).uid();
        groups.accept(progress(groups.epoch(0)));
        groups.stored(0, groups.at(0, 8));
        groups.assign("bob", 0);
        assertThat(total()).isEqualTo(COUNTS);

        groups.split(0);
        groups.expire(0);
        groups.stored(0, LeasePosition.SHARD_END);
        RecordCounts ended = COUNTS.toBuilder().setExpired(3).build();
        assertThat(total()).isEqualTo(ended);

        groups.assign("bob", 2, 3).accept(Commands.forget(Groups.GROUP, uid));
        assertThat(groups.lease(0)).isEmpty();
        assertThat(total()).isEqualTo(ended);
    }

    @Test
    void aFormerHolderCannotStoreProgress() {
        long former = groups.epoch(0);
        groups.assign("bob", 0).accept(progress(former));

        assertThat(total().getRead()).isZero();
    }
}
