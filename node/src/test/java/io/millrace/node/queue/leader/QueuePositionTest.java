package io.millrace.node.queue.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.QueueHolders;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.node.fake.Samples;
import io.millrace.node.queuestate.MemoryRows;
import io.millrace.node.queuestate.QueueStates;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.replica.ReplicaQueues;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.storage.v1.Arrival;
import io.millrace.proto.storage.v1.QueueStep;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class QueuePositionTest implements ReplicaQueues {

    private final MemoryRows rows = new MemoryRows();
    private final QueueStates states = new QueueStates(rows);

    @Test
    void eachShardIsNeededFromItsFirstMessageOrElseFromWhereTheQueueReads() {
        List<ShardInfo> shards = List.of(0, 1, 2, 3).stream()
                .map(number -> Samples.shard(number, 4, Samples.GROUP))
                .toList();
        MetadataImage image = MetadataDelta.next(
                MetadataImage.EMPTY,
                1,
                List.of(
                        Samples.stream(StreamStatus.ACTIVE),
                        Samples.record(shards.get(0)),
                        Samples.record(shards.get(1)),
                        Samples.record(shards.get(2)),
                        Samples.record(shards.get(3))));
        StreamInfo stream = image.stream(Samples.STREAM_UID).orElseThrow();
        QueueSpec spec = QueueSpec.newBuilder().setStartMillis(99).build();
        admit(shards.get(0), 5, 2500);
        admit(shards.get(1), 6, 2);
        admit(shards.get(2), 7, 0);

        assertThat(QueuePosition.of(
                        new QueueDefinition("q", 1, spec, false, stream, Optional.empty(), QueueHolders.Holds.NONE),
                        this))
                .extracting(hold -> hold.getFromOffset() + " " + hold.getFromMillis())
                .containsExactly("5 0", "6 0", "7 0", "0 99");
    }

    private void admit(ShardInfo shard, long from, int count) {
        QueueStep.Builder step = QueueStep.newBuilder().setQueueUid(1);
        step.getAdmitBuilder()
                .addRunsBuilder()
                .setShardUid(shard.uid())
                .setFirstOffset(from)
                .addAllMessages(Collections.nCopies(count, Arrival.getDefaultInstance()));
        states.apply(step.build(), 0, block -> null);
        states.drainTo(rows);
    }

    @Override
    public <T> T ask(long queueUid, Function<QueueView, T> question) {
        return question.apply(states.view(queueUid));
    }

    @Override
    public Set<Long> uids() {
        return states.uids();
    }
}
