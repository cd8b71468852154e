package io.millrace.node.queue.leader;

import static io.millrace.node.queue.leader.QueueCalls.standard;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import org.junit.jupiter.api.Test;

class QueueCountsTest {

    private final QueueCalls calls = new QueueCalls(1, PlantedBug.NONE);

    @Test
    void aShardWithoutALeaderIsNotCountedAsEmpty() {
        SimulatedQueue queue = calls.create("work", standard().setStreamName("work"));
        queue.put("key", "data");
        queue.setShardsRespond(false);

        assertThatThrownBy(() -> calls.stats(queue))
                .cause()
                .hasMessageContaining("No server responds for shardId-000000000000 of stream work.")
                .isInstanceOfSatisfying(
                        MillraceException.class, it -> assertThat(it.code()).isEqualTo(ErrorCode.NO_LEADER));
        assertThat(calls.await(queue.leader().maintain()).getProblem()).contains("No server responds");

        queue.setShardsRespond(true);
        assertThat(calls.stats(queue).getAvailable()).isEqualTo(1);
    }
}
