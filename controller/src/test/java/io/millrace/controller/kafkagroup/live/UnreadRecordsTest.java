package io.millrace.controller.kafkagroup.live;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.group.lag.ShardMeter;
import io.millrace.controller.group.state.LeasePosition;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnreadRecordsTest {

    private static final ShardMeter NOTHING_LEFT = (group, positions, answer) ->
            answer.accept(Maps.transformValues(positions, position -> new ShardMeter.Measure(9, 9, 0, 0)));

    @Test
    void aPositionIsMeasuredIfItsShardMovesWhileAnotherOneIsWanted() {
        // The order of the two questions within a round depends on hash codes.
        for (int uid = 1; uid <= 20; uid++) {
            UnreadRecords unread = new UnreadRecords();
            ShardInfo shard = new ShardInfo(uid, new ShardId(0), HashKeyRange.ALL, new GroupId(1), 0, List.of(), 1, 2);
            ShardInfo moved = shard.movedTo(new GroupId(2));
            LeasePosition later = new LeasePosition.AtTimestamp(5);
            assertThat(unread.exist(shard, LeasePosition.TRIM_HORIZON, 0)).isEmpty();

            for (int round = 0; round < 2; round++) {
                var unused = unread.exist(moved, later, 0);
                unread.measure(NOTHING_LEFT);
                unread.collect(0);
            }

            assertThat(unread.exist(moved, later, 0)).contains(false);
        }
    }
}
