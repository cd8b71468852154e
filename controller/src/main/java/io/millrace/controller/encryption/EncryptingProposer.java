package io.millrace.controller.encryption;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.queue.Queues;
import io.millrace.controller.command.Response;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.QueueCommand;
import io.millrace.proto.storage.v1.UpdateStreamOptionCommand;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * Proposes the commands of users, after doing what encryption needs outside the log. A command that names a master key is
 * proposed only if the key works, and new streams get the default key if the settings say so. Thread-safe.
 */
public final class EncryptingProposer {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(25);

    /** Ten seconds, after which a node that still has not reported counts as absent. */
    private static final int MAX_POLLS = 400;

    private final Supplier<MetadataImage> image;
    private final Function<MetadataEntry, CompletableFuture<Response>> log;
    private final LongPredicate nodesHave;
    private final EncryptionSettings settings;
    private final Timers timers;
    private final Set<CompletableFuture<Void>> unstoredKeys = ConcurrentHashMap.newKeySet();

    /** @param nodesHave tells whether all live nodes have applied a version of the metadata, and tried its data keys */
    public EncryptingProposer(
            Supplier<MetadataImage> image,
            Function<MetadataEntry, CompletableFuture<Response>> log,
            LongPredicate nodesHave,
            EncryptionSettings settings,
            Timers timers) {
        this.image = image;
        this.log = log;
        this.nodesHave = nodesHave;
        this.settings = settings;
        this.timers = timers;
    }

    /** Proposes a command. If it starts encryption, the future completes when the nodes encrypt. */
    public CompletableFuture<Response> propose(MetadataEntry command) {
        try {
            return switch (command.getCommandCase()) {
                case UPDATE_STREAM_OPTION ->
                    command.getUpdateStreamOption().getEncryptionKeyId().isEmpty()
                            ? log.apply(command)
                            : start(command);
                case CREATE_STREAM -> create(withDefaultKey(command));
                case FOLLOW_SOURCE ->
                    image.get().stream(command.getFollowSource().getStreamName())
                                    .isEmpty()
                            ? create(withDefaultKey(command))
                            : log.apply(withDefaultKey(command));
                case PUT_DEFINITION ->
                    command.getPutDefinition().hasOwnStream() ? create(withDefaultKey(command)) : log.apply(command);
                case QUEUE -> queue(withDefaultKey(command));
                case TOPIC -> log.apply(withDefaultKey(command));
                default -> log.apply(command);
            };
        } catch (MillraceException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Completes when the data keys that requests to encrypt are creating now have been stored, or have failed. It never fails. */
    public CompletableFuture<Void> whenKeysAreStored() {
        return CompletableFuture.allOf(unstoredKeys.toArray(CompletableFuture[]::new));
    }

    private MetadataEntry withDefaultKey(MetadataEntry command) {
        if (!command.getNewStreamKeyId().isEmpty()
                || !settings.encryptsNewStreams().getAsBoolean()) {
            return command;
        }
        return command.toBuilder().setNewStreamKeyId(MasterKeys.DEFAULT_KEY_ID).build();
    }

    private CompletableFuture<Response> create(MetadataEntry command) {
        return command.getNewStreamKeyId().isEmpty()
                ? log.apply(command)
                : ifKeyWorks(command.getNewStreamKeyId(), command);
    }

    private CompletableFuture<Response> queue(MetadataEntry command) {
        QueueCommand queue = command.getQueue();
        String keyId;
        try {
            keyId = QueueSpec.parseFrom(queue.hasCreate() ? queue.getCreate() : queue.getUpdate())
                    .getEncryptionKeyId();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("not the specification of a queue", e);
        }
        if (keyId.isEmpty()) {
            return log.apply(command);
        }
        return queue.hasCreate()
                ? ifKeyWorks(keyId, command)
                : ifKeyWorks(keyId, command)
                        .thenCompose(response -> whenNodesKnow(Queues.ownStream(queue.getName()), response));
    }

    /** The stream's own data key depends on its UID, so {@link DataKeyKeeper} creates it afterward. */
    private CompletableFuture<Response> ifKeyWorks(String keyId, MetadataEntry command) {
        return settings.masterKeys().create(image.get().cluster(), keyId, 0).thenCompose(works -> log.apply(command));
    }

    private CompletableFuture<Response> start(MetadataEntry command) {
        UpdateStreamOptionCommand option = command.getUpdateStreamOption();
        Optional<StreamInfo> stream = image.get().stream(option.getStreamName());
        if (stream.isEmpty()) {
            return log.apply(command);
        }
        ClusterInfo cluster = image.get().cluster();
        CompletableFuture<Void> stored = new CompletableFuture<>();
        unstoredKeys.add(stored);
        return settings.masterKeys()
                .create(cluster, option.getEncryptionKeyId(), stream.get().uid())
                .thenCompose(key -> log.apply(command.toBuilder()
                        .setUpdateStreamOption(option.toBuilder()
                                .setDataKey(key)
                                .setStreamUid(stream.get().uid()))
                        .build()))
                .whenComplete((response, failure) -> {
                    unstoredKeys.remove(stored);
                    stored.complete(null);
                })
                .thenCompose(response -> whenNodesKnow(option.getStreamName(), response));
    }

    /** Only the fence stops a node that is late or cut off. Waiting for the others spares their clients a retry. */
    private CompletableFuture<Response> whenNodesKnow(String stream, Response response) {
        long version = image.get().version();
        CompletableFuture<Void> waited = new CompletableFuture<>();
        poll(() -> !isBeingFenced(stream) && nodesHave.test(version), MAX_POLLS, () -> waited.complete(null));
        return waited.thenApply(done -> {
            if (isBeingFenced(stream)) {
                throw new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "Stream " + stream + " may still store plain text, because one of its replica groups has not"
                                + " confirmed the encryption yet. Try again.");
            }
            return response;
        });
    }

    private boolean isBeingFenced(String name) {
        MetadataImage now = image.get();
        return now.stream(name).filter(now::isBeingFenced).isPresent();
    }

    private void poll(BooleanSupplier condition, int remaining, Runnable done) {
        if (remaining == 0 || condition.getAsBoolean()) {
            done.run();
        } else {
            timers.after(POLL_INTERVAL, () -> poll(condition, remaining - 1, done));
        }
    }
}
