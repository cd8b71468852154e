package io.millrace.functions.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.storage.v1.DataKeyState;
import io.millrace.proto.storage.v1.EncryptionState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MirrorStreamState;
import io.millrace.proto.storage.v1.ShardProgress;
import io.millrace.proto.storage.v1.StreamState;
import io.millrace.testkit.SimulatedEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class EncryptedCopiesTest {
    private static final long FENCE = 3;
    private static final long MUCH_LATER_MILLIS = 3_600_000;

    private MetadataImage image = MetadataImage.EMPTY;
    private final List<String> requestedKeys = new ArrayList<>();
    private final EncryptedCopies copies = new EncryptedCopies(
            FunctionInfo.newBuilder()
                    .setSpec(FunctionSpec.newBuilder()
                            .setStreamName("source")
                            .setOnFailure(FailureDestination.newBuilder().setStreamName("failed")))
                    .build(),
            () -> image,
            new EndpointKeys(
                    () -> SealingKeys.of(List.of("a key of this test")), new SimulatedEnvironment(1).random("secrets")),
            (destination, keyId) -> requestedKeys.add(keyId),
            stream -> Optional.of("current key of " + stream));

    @Test
    void encryptedRecordsCountEvenIfTheMetadataIsLate() {
        ShardProgress.Builder progress = ShardProgress.newBuilder();
        progress.getWindowBuilder().setState(ByteString.copyFromUtf8("secret"));
        copies.protectDestination(MUCH_LATER_MILLIS);
        assertThat(requestedKeys).isEmpty();
        assertThat(copies.sealed(progress.build())).isEqualTo(progress.build());

        copies.noteEncrypted();
        copies.protectDestination(MUCH_LATER_MILLIS);
        assertThat(requestedKeys).containsExactly("current key of source");
        assertThat(copies.sealed(progress.build()).getWindow().getState()).isEmpty();
    }

    @Test
    void aDestinationIsNotTrustedUntilItsShardsAreFenced() {
        createEncrypted(1, "source");
        createEncrypted(2, "failed");
        learn(
                MirrorStreams.record(
                        MirrorStreamState.newBuilder().setStreamUid(2).setFenceEpoch(FENCE)),
                MetadataRecords.process(
                        new ProcessInfo.Resharding(FENCE, 2, 0, 0, 0, ProcessInfo.ReshardPhase.SEALING, List.of())));

        copies.protectDestination(MUCH_LATER_MILLIS);
        assertThat(requestedKeys).containsExactly("key of failed");

        learn(MetadataRecords.processGone(FENCE));
        copies.protectDestination(MUCH_LATER_MILLIS);
        assertThat(requestedKeys).hasSize(1);
    }

    private void createEncrypted(long uid, String name) {
        EncryptionState keys = EncryptionState.newBuilder()
                .addKeys(DataKeyState.newBuilder().setGeneration(1))
                .build();
        learn(
                MetadataRecords.stream(StreamState.newBuilder()
                        .setUid(uid)
                        .setName(name)
                        .setRetentionMillis(MUCH_LATER_MILLIS)
                        .setMaxRecordKib(1024)
                        .setStage(MetadataRecords.stage(StreamStatus.ACTIVE))),
                MetadataRecords.options(
                        uid, StreamOptions.NONE.withEncryption(keys).encryptedWith("key of " + name)));
    }

    private void learn(MetadataRecord... records) {
        image = MetadataDelta.next(image, image.version() + 1, List.of(records));
    }
}
