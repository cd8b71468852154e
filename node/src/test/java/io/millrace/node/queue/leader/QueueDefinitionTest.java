package io.millrace.node.queue.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.QueueHolders;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.node.fake.Samples;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.storage.v1.FormerLimits;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class QueueDefinitionTest {
    @Test
    void messagesExpireByTheFormerPeriodDuringAGracePeriod() {
        long end = 10_000_000;
        StreamInfo stream = MetadataDelta.next(
                        MetadataImage.EMPTY,
                        1,
                        List.of(MetadataRecords.stream(Samples.stream(StreamStatus.ACTIVE).getStream().toBuilder()
                                .addFormerLimits(FormerLimits.newBuilder()
                                        .setUntilMillis(end)
                                        .setRetentionMillis(3_600_000)))))
                .stream(Samples.STREAM_UID)
                .orElseThrow();
        QueueDefinition queue = new QueueDefinition(
                "q",
                1,
                QueueSpec.newBuilder().setRetentionSeconds(60).build(),
                true,
                stream,
                Optional.empty(),
                QueueHolders.Holds.NONE);

        assertThat(queue.expiredBefore(ClusterTime.of(end - 1))).isEqualTo(end - 1 - 3_600_000);
        assertThat(queue.expiredBefore(ClusterTime.of(end))).isEqualTo(end - 60_000);
    }
}
