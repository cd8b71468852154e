package io.millrace.common.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.delivery.Deliveries;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.storage.v1.BalanceRecord;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MetadataRecord.RecordCase;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class MetadataRecordsTest {

    @Test
    void anImageIsTheSameAfterItsRecordsAreReadAgain() {
        MetadataImage image = MetadataDelta.next(SampleMetadata.image(), 9, SampleMetadata.laterRecords());
        assertThat(image.access().identity("user/alice")).isPresent();
        List<MetadataRecord> stored = image.toRecords().stream()
                .map(record -> MetadataRecords.parse(record.toByteString()))
                .toList();
        assertThat(MetadataDelta.next(MetadataImage.EMPTY, image.version(), stored))
                .isEqualTo(image);
    }

    @Test
    void deliveriesAreReadAsUsersSeeThem() {
        MetadataImage image = MetadataDelta.next(SampleMetadata.image(), 9, SampleMetadata.laterRecords());
        assertThat(Deliveries.in(image))
                .containsExactly(Delivery.newBuilder()
                        .setName("archive")
                        .setId("id-1")
                        .setVersion(2)
                        .setCreatedMillis(5)
                        .setUpdatedMillis(6)
                        .setSpec(DeliverySpec.newBuilder().setStreamName("clicks"))
                        .setStatus(DeliveryStatus.DELIVERY_FAILED)
                        .setStatusReason("no such bucket")
                        .putTags("team", "ads")
                        .setStreamCreatedMillis(1_000_000)
                        .build());
        assertThat(image.definitions().reading("clicks")).hasSize(1);
        assertThat(image.definitions().reading("orders")).isEmpty();
        MetadataImage after = MetadataDelta.next(image, 10, SampleMetadata.laterRemovals());
        assertThat(Deliveries.in(after)).isEmpty();
    }

    /** released-records.hex has what commit 0f9e8b8 wrote for these samples. */
    @Test
    void theBytesInSnapshotsAndOnTheWireAreThoseOfTheReleasedVersion() throws IOException {
        List<MetadataRecord> samples = new ArrayList<>(SampleMetadata.records());
        samples.addAll(SampleMetadata.removals());
        ClusterInfo cluster = SampleMetadata.image().cluster().withTime(ClusterTime.UNKNOWN);
        samples.set(0, MetadataRecords.cluster(cluster)); // the time came later
        try (InputStream in =
                Objects.requireNonNull(MetadataRecordsTest.class.getResourceAsStream("released-records.hex"))) {
            assertThat(samples.stream().map(record -> HexFormat.of().formatHex(record.toByteArray())))
                    .containsExactlyElementsOf(new String(in.readAllBytes(), StandardCharsets.UTF_8)
                            .lines()
                            .toList());
        }
    }

    @Test
    void sealedSecretsAreTheSameAfterTheyAreReadAgain() {
        StoredSecret sealed =
                new StoredSecret.Sealed("key", ByteString.copyFromUtf8("nonce"), ByteString.copyFromUtf8("ciphertext"));
        AccessKeyInfo key = new AccessKeyInfo("SEALED", sealed, "alice", "for tests", 4);
        MetadataRecord stored =
                MetadataRecords.parse(MetadataRecords.accessKey(key).toByteString());
        assertThat(MetadataDelta.next(MetadataImage.EMPTY, 1, List.of(stored)).accessKey("SEALED"))
                .contains(key);
    }

    @Test
    void samplesHoldEveryKind() {
        List<MetadataRecord> samples = new ArrayList<>(SampleMetadata.records());
        samples.addAll(SampleMetadata.removals());
        samples.addAll(SampleMetadata.laterRecords());
        samples.addAll(SampleMetadata.laterRemovals());
        samples.add(MetadataRecords.streamCreator(1, "user/alice"));
        samples.add(BalanceInfo.recordOf(BalanceRecord.newBuilder().setMoveGone(1)));
        samples.add(MetadataRecord.newBuilder().setGroupGone(1).build());
        samples.add(ErasureLedger.recordOf(ErasureFollower.getDefaultInstance()));
        assertThat(samples.stream().map(MetadataRecord::getRecordCase).collect(Collectors.toSet()))
                .isEqualTo(EnumSet.complementOf(EnumSet.of(RecordCase.RECORD_NOT_SET)));
    }

    @Test
    void theCreatorOfAStreamSurvivesASnapshotAndGoesWithTheStream() {
        MetadataImage sample = MetadataDelta.next(MetadataImage.EMPTY, 1, SampleMetadata.records());
        long uid = sample.streams().firstEntry().getValue().uid();
        MetadataImage created =
                MetadataDelta.next(sample, 2, List.of(MetadataRecords.streamCreator(uid, "user/alice")));

        MetadataImage loaded = MetadataDelta.next(MetadataImage.EMPTY, 2, created.toRecords());
        MetadataImage deleted = MetadataDelta.next(loaded, 3, List.of(MetadataRecords.streamGone(uid)));

        assertThat(loaded.access().quotas().streamCreators()).containsEntry(uid, "user/alice");
        assertThat(deleted.access().quotas().streamCreators()).isEmpty();
    }

    @Test
    void unknownKindsAndGarbageAreRefused() {
        MetadataRecord newer = MetadataRecords.parse(ByteString.EMPTY);
        assertThatThrownBy(() -> new MetadataDelta(MetadataImage.EMPTY).replay(newer))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("newer version");
        assertThatThrownBy(() -> MetadataRecords.parse(ByteString.copyFrom(new byte[] {1, 2, 3})))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
