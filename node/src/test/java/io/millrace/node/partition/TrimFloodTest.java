package io.millrace.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.node.fake.Samples;
import io.millrace.node.write.BatcherSettings;
import io.millrace.proto.api.v1.PartitionTrim;
import io.millrace.proto.api.v1.TrimPartitionsRequest;
import io.millrace.testkit.Await;
import java.nio.file.Path;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TrimFloodTest {

    @Test
    void deletionsOfRecordsLeaveRoomInTheLogForWrites(@TempDir Path directory) throws Exception {
        try (PartitionRig rig = new PartitionRig(directory, PartitionRig.settings(BatcherSettings.DEFAULTS))) {
            var unused = rig.append(PartitionRig.batch(1, 1));
            rig.log.hold();
            PartitionTrim trim = PartitionTrim.newBuilder()
                    .setStreamName(Samples.STREAM)
                    .setBeforeOffset(1)
                    .build();

            var trims = rig.futures.trimPartitions(TrimPartitionsRequest.newBuilder()
                    .addAllPartitions(Collections.nCopies(600, trim))
                    .build());
            Await.until("the stream has its share", () -> rig.log.heldCount() >= 128);
            rig.send(PartitionRig.to(1, PartitionRig.batch(1, 1)));
            Await.until("the write is proposed", () -> rig.log.heldCount() >= 129);
            rig.log.releaseAll();

            assertThat(rig.response().getResults(0).getBaseOffset()).isZero();
            assertThat(trims.get().getResultsList()).allMatch(result -> result.getOffset() == 1);
            assertThat(rig.log.mostHeld()).isEqualTo(129);
        }
    }
}
