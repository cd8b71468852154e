package io.millrace.node.share;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.KeyHomes;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.PlacementInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.serving.OriginRecorder;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.AppendBatchesResponse;
import io.millrace.proto.api.v1.PartitionBatch;
import io.millrace.proto.api.v1.PartitionError;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.UpdateStreamSettingsRequest;
import io.millrace.proto.api.v1.UpdateStreamSettingsResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** Writes to dead-letter topics as a server, wherever their leaders are. Its methods block, and throw a {@link MillraceException}. */
final class DeadLetterTopics {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final ClusterView view;
    private final Channels channels;

    DeadLetterTopics(ClusterView view, Channels channels) {
        this.view = view;
        this.channels = channels;
    }

    /** Returns a topic that accepts dead letters. */
    StreamInfo find(String name) {
        StreamInfo topic = view.image().stream(name)
                .filter(stream -> Partitions.count(stream) > 0)
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.RESOURCE_NOT_FOUND,
                        "Topic " + name + " does not exist. Create it with " + TopicConfigs.DEAD_LETTERS_ENABLE
                                + "=true."));
        if (!Boolean.parseBoolean(topic.topic().value(TopicConfigs.DEAD_LETTERS_ENABLE))) {
            throw new MillraceException(
                    ErrorCode.VALIDATION,
                    "Topic " + name + " does not accept dead letters. Set its " + TopicConfigs.DEAD_LETTERS_ENABLE
                            + " to true.");
        }
        return topic;
    }

    /** Makes the Denies on a stream cover a topic, which is about to get its records. */
    void remember(StreamInfo topic, StreamInfo source) {
        try {
            var unused = new OriginRecorder(view, channels)
                    .record(topic, CopyOrigins.Kind.SHARE_DEAD_LETTERS, DeletedStreams.publicName(source), source.uid())
                    .join();
        } catch (CompletionException e) {
            throw GrpcErrors.fromStatus(e);
        }
    }

    /** Returns the partition for each key of a letter: the key's home, or the source's partition if there is no key to follow. */
    static ToIntFunction<@Nullable ByteBuffer> partitions(StreamInfo topic, int sourcePartition) {
        int source = sourcePartition % Partitions.count(topic);
        Map<ShardId, Integer> byShard = new HashMap<>();
        Partitions.all(topic)
                .forEach(partition ->
                        partition.openLink().ifPresent(link -> byShard.put(link.shard(), partition.number())));
        PlacementInfo placement = topic.topic().placement();
        // Nobody relies on the hash of an inherited topic before its first keyed write.
        boolean follows = placement.routed()
                || !placement.inherited()
                || !placement.candidates().equals(PlacementInfo.ANY);
        return key -> key == null || !follows
                ? source
                : KeyHomes.shard(topic, key, null)
                        .map(home -> byShard.get(home.id()))
                        .orElse(source);
    }

    /**
     * Appends a batch.
     *
     * @param keyId a master key, if the batch must stay encrypted. A topic that is not encrypted starts to use it (ADR 0072).
     */
    void append(StreamInfo topic, int number, ByteBuffer batch, Optional<String> keyId) {
        if (keyId.isPresent() && !topic.options().isEncrypted()) {
            UpdateStreamSettingsRequest update = UpdateStreamSettingsRequest.newBuilder()
                    .setStreamName(topic.name())
                    .setEncryptionKeyId(keyId.get())
                    .build();
            DeadLetterTopics.<UpdateStreamSettingsResponse>call(reply -> AdminServiceGrpc.newStub(channel(view.self()))
                    .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .updateStreamSettings(update, reply));
        }
        PartitionInfo partition = Partitions.get(topic, number).orElseThrow();
        NodeId leader = view.leader(partition.group()).orElseThrow(() -> Refusals.notLeader(view, partition.group()));
        AppendBatchesRequest request = AppendBatchesRequest.newBuilder()
                .addBatches(PartitionBatch.newBuilder()
                        .setStreamName(topic.name())
                        .setStreamUid(topic.uid())
                        .setPartition(partition.number())
                        .setData(UnsafeByteOperations.unsafeWrap(batch))
                        .setRequireEncryption(keyId.isPresent()))
                .build();
        AppendBatchesResponse response = call(reply -> {
            StreamObserver<AppendBatchesRequest> requests = PartitionServiceGrpc.newStub(channel(leader))
                    .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .appendBatches(reply);
            requests.onNext(request);
            requests.onCompleted();
        });
        if (response.getResults(0).getError() != PartitionError.PARTITION_ERROR_NONE) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "Topic " + topic.name() + " has not stored them: "
                            + response.getResults(0).getErrorMessage());
        }
    }

    private Channel channel(NodeId node) {
        return Callers.callFor(
                Callers.AS_SERVER, channels.to(view.endpoint(node).orElseThrow()));
    }

    private static <T> T call(Consumer<StreamObserver<T>> start) {
        try {
            return Reply.to(start).join();
        } catch (CompletionException e) {
            throw GrpcErrors.fromStatus(e);
        }
    }
}
