package io.millrace.functions.call;

import com.google.protobuf.ByteString;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.storage.v1.LaneLayout;
import io.millrace.proto.storage.v1.LaneProgress;
import io.millrace.proto.storage.v1.ShardProgress;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Keeps encrypted what a function copies from an encrypted stream into the cluster's own storage: the records in its
 * failure destination, and the handler's responses in its progress. Thread-safe.
 */
public final class EncryptedCopies {

    /** For this long after a stream got its first data key, some nodes may not know yet that it is encrypted. */
    private static final long PROPAGATION_MILLIS = 10_000;

    private final FunctionInfo function;
    private final Supplier<MetadataImage> image;
    private final EndpointKeys secrets;
    private final BiConsumer<FailureDestination, String> encrypter;
    private final Function<String, Optional<String>> keyIds;
    private volatile boolean hasSeenEncrypted;

    /**
     * Creates the guard of one function.
     *
     * @param encrypter encrypts a stream or queue with a master key, and returns when the nodes know of it
     * @param keyIds asks the controllers for the master key of a stream
     */
    public EncryptedCopies(
            FunctionInfo function,
            Supplier<MetadataImage> image,
            EndpointKeys secrets,
            BiConsumer<FailureDestination, String> encrypter,
            Function<String, Optional<String>> keyIds) {
        this.function = function;
        this.image = image;
        this.secrets = secrets;
        this.encrypter = encrypter;
        this.keyIds = keyIds;
    }

    /** Notes that encrypted records have arrived. They can come from another server before this one's metadata says so. */
    public void noteEncrypted() {
        hasSeenEncrypted = true;
    }

    private Optional<StreamOptions> encrypted(String stream) {
        return image.get().stream(stream).map(StreamInfo::options).filter(StreamOptions::isEncrypted);
    }

    /**
     * Encrypts a failure stream or queue with the master key of the source, unless it has a key of its own.
     *
     * @throws io.millrace.common.error.MillraceException if that fails; nothing may be written to it then
     */
    public void protectDestination(long nowMillis) {
        FailureDestination destination = function.getSpec().getOnFailure();
        if (!(destination.hasStreamName() || destination.hasQueueName())) {
            return;
        }
        String source = function.getSpec().getStreamName();
        Optional<String> sourceKey = encrypted(source)
                .map(StreamOptions::encryptionKeyId)
                .or(() -> hasSeenEncrypted ? keyIds.apply(source) : Optional.empty());
        if (sourceKey.isEmpty()) {
            return;
        }
        String name = destination.hasStreamName()
                ? destination.getStreamName()
                : Queues.ownStream(destination.getQueueName());
        MetadataImage now = image.get();
        Optional<StreamInfo> own =
                now.stream(name).filter(stream -> stream.options().isEncrypted());
        boolean isSettled = own.filter(stream -> !now.isBeingFenced(stream))
                .filter(stream -> stream.options().encryption().getKeysList().stream()
                        .anyMatch(key -> nowMillis - key.getCreatedMillis() >= PROPAGATION_MILLIS))
                .isPresent();
        if (!isSettled) {
            encrypter.accept(
                    destination,
                    own.map(stream -> stream.options().encryptionKeyId()).orElseGet(sourceKey::get));
        }
    }

    /** Returns progress as it is stored. A window's state and a handler's error may contain parts of records. */
    public ShardProgress sealed(ShardProgress progress) {
        if (!hasSeenEncrypted && encrypted(function.getSpec().getStreamName()).isEmpty()) {
            return progress;
        }
        ShardProgress.Builder sealed = progress.toBuilder();
        if (sealed.hasWindow()) {
            sealed.getWindowBuilder()
                    .setSealedState(seal(progress.getWindow().getState().toStringUtf8()))
                    .clearState();
        }
        for (LaneLayout.Builder layout : sealed.getLayoutsBuilderList()) {
            for (LaneProgress.Builder lane : layout.getLanesBuilderList()) {
                if (!lane.getFailure().isEmpty()) {
                    lane.setSealedFailure(seal(lane.getFailure())).clearFailure();
                }
            }
        }
        return sealed.build();
    }

    private ByteString seal(String text) {
        return secrets.sealProgress(function.getId(), text);
    }

    /**
     * Reverses {@link #sealed}.
     *
     * @throws IllegalStateException if none of the keys opens the state of a window
     */
    public ShardProgress opened(ShardProgress stored) {
        ShardProgress.Builder opened = stored.toBuilder();
        if (!stored.getWindow().getSealedState().isEmpty()) {
            String state = secrets.openProgress(
                            function.getId(), stored.getWindow().getSealedState())
                    .orElseThrow(() -> new IllegalStateException("the state of its tumbling window was sealed with a"
                            + " key that this server does not have; add that key to security.sealing-keys"));
            opened.getWindowBuilder().setState(ByteString.copyFromUtf8(state)).clearSealedState();
        }
        for (LaneLayout.Builder layout : opened.getLayoutsBuilderList()) {
            for (LaneProgress.Builder lane : layout.getLanesBuilderList()) {
                secrets.openProgress(function.getId(), lane.getSealedFailure()).ifPresent(lane::setFailure);
                lane.clearSealedFailure();
            }
        }
        return opened.build();
    }
}
