package io.millrace.raft.checkpoint;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogPosition;
import io.millrace.proto.internal.v1.CheckpointChunk;
import io.millrace.proto.internal.v1.CheckpointServiceGrpc;
import io.millrace.proto.internal.v1.CheckpointServiceGrpc.CheckpointServiceBlockingStub;
import io.millrace.proto.internal.v1.CloseCheckpointRequest;
import io.millrace.proto.internal.v1.HashCheckpointFileRequest;
import io.millrace.proto.internal.v1.OpenCheckpointRequest;
import io.millrace.proto.internal.v1.OpenCheckpointResponse;
import io.millrace.proto.internal.v1.ReadCheckpointRequest;
import io.millrace.proto.internal.v1.ReleaseCheckpointFilesRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/** A checkpoint that a server holds open for a backup or for another replica. Failed calls throw a {@link MillraceException}. */
public final class RemoteCheckpoint implements CheckpointSource, AutoCloseable {

    static final String BACKUP = "backup";
    private static final int FAILURES_WITHOUT_PROGRESS = 5;
    private static final int MAX_RELEASED_FILES = 10_000;
    private static final long MINUTES_TO_OPEN = 5;
    private static final long MINUTES_TO_HASH = 30;

    /** This is enough for the names of four million files. */
    private static final int MAX_LIST_BYTES = 256 << 20;

    private final CheckpointServiceBlockingStub stub;
    private final String id;
    private final LogPosition position;
    private final ByteString configuration;
    private final List<Checkpoint.File> files;

    private RemoteCheckpoint(Channel channel, GroupId group, OpenCheckpointRequest.Builder request) {
        stub = CheckpointServiceGrpc.newBlockingStub(channel);
        OpenCheckpointResponse opened;
        try {
            opened = stub.withDeadlineAfter(MINUTES_TO_OPEN, TimeUnit.MINUTES)
                    .withMaxInboundMessageSize(MAX_LIST_BYTES)
                    .openCheckpoint(request.setGroup(group.value()).build());
        } catch (StatusRuntimeException e) {
            throw GrpcErrors.fromStatus(e);
        }
        id = opened.getCheckpointId();
        configuration = opened.getConfiguration();
        position = new LogPosition(opened.getTerm(), opened.getIndex());
        files = opened.getFilesList().stream()
                .map(file -> new Checkpoint.File(file.getName(), file.getSize()))
                .toList();
    }

    /** Opens a checkpoint with everything that was acknowledged before the call. Other servers than the leader respond with NOT_LEADER. */
    public static RemoteCheckpoint ofLeader(Channel channel, GroupId group) {
        return new RemoteCheckpoint(
                channel,
                group,
                OpenCheckpointRequest.newBuilder().setNodeId(BACKUP).setFromLeader(true));
    }

    /** Opens a checkpoint of any replica, which responds with UNAVAILABLE until it has applied the log index. */
    public static RemoteCheckpoint reaching(Channel channel, GroupId group, long index) {
        return new RemoteCheckpoint(
                channel,
                group,
                OpenCheckpointRequest.newBuilder().setNodeId(BACKUP).setMinIndex(index));
    }

    /** Like {@link #reaching}, for a replica. The server closes the checkpoint that this replica has opened before. */
    static RemoteCheckpoint forReplica(Channel channel, GroupId group, NodeId replica, long index, boolean needsLog) {
        return new RemoteCheckpoint(
                channel,
                group,
                OpenCheckpointRequest.newBuilder()
                        .setNodeId(replica.value())
                        .setReplacesEarlier(true)
                        .setNeedsNoLog(!needsLog)
                        .setMinIndex(index));
    }

    ByteString configuration() {
        return configuration;
    }

    @Override
    public LogPosition position() {
        return position;
    }

    @Override
    public List<Checkpoint.File> files() {
        return files;
    }

    /** Keeps the server from forgetting the checkpoint, by reading no bytes at the end of a file. Any thread may call this. */
    public void keepOpen() {
        try {
            stub.withDeadlineAfter(1, TimeUnit.MINUTES)
                    .readCheckpoint(request(files.get(0), files.get(0).size()))
                    .forEachRemaining(empty -> {});
        } catch (StatusRuntimeException e) {
            // If the checkpoint is gone, the next fetch reports that.
            return;
        }
    }

    @Override
    public void release(List<Checkpoint.File> finished) {
        try {
            for (int from = 0; from < finished.size(); from += MAX_RELEASED_FILES) {
                ReleaseCheckpointFilesRequest.Builder request =
                        ReleaseCheckpointFilesRequest.newBuilder().setCheckpointId(id);
                finished.subList(from, Math.min(finished.size(), from + MAX_RELEASED_FILES))
                        .forEach(file -> request.addFiles(file.name()));
                var unused = stub.withDeadlineAfter(1, TimeUnit.MINUTES).releaseCheckpointFiles(request.build());
            }
        } catch (StatusRuntimeException e) {
            // The sender then keeps the files until the checkpoint is closed.
            return;
        }
    }

    @Override
    public String hash(Checkpoint.File file) {
        try {
            return HexFormat.of()
                    .formatHex(stub.withDeadlineAfter(MINUTES_TO_HASH, TimeUnit.MINUTES)
                            .hashCheckpointFile(HashCheckpointFileRequest.newBuilder()
                                    .setCheckpointId(id)
                                    .setFile(file.name())
                                    .build())
                            .getSha256()
                            .toByteArray());
        } catch (StatusRuntimeException e) {
            throw GrpcErrors.fromStatus(e);
        }
    }

    /** After a failure, this resumes at the last byte that arrived in order. */
    @Override
    public String fetch(Checkpoint.File file, Path directory, LongConsumer onBytes) throws IOException {
        StagedFiles.Incoming incoming = new StagedFiles(directory, ".", bytes -> {}).create(file.name(), file.size());
        int failures = 0;
        while (true) {
            long before = incoming.received();
            try {
                MessageDigest received = MessageDigests.sha256();
                readRest(file, incoming, received::update);
                return HexFormat.of()
                        .formatHex(before == 0 ? received.digest() : FileHash.of(directory.resolve(file.name())));
            } catch (StatusRuntimeException | MillraceException e) {
                failures = incoming.received() > before ? 1 : failures + 1;
                if (failures >= FAILURES_WITHOUT_PROGRESS) {
                    throw GrpcErrors.fromStatus(e);
                }
            } finally {
                onBytes.accept(incoming.received() - before);
            }
        }
    }

    private ReadCheckpointRequest request(Checkpoint.File file, long offset) {
        return ReadCheckpointRequest.newBuilder()
                .setCheckpointId(id)
                .setFile(file.name())
                .setOffset(offset)
                .build();
    }

    /** Reads a part of a file with one call, which may throw gRPC's exception too. */
    byte[] readPart(String name, long offset, int length, LongConsumer onBytes) {
        ByteBuffer part = ByteBuffer.allocate(length);
        ReadCheckpointRequest request = ReadCheckpointRequest.newBuilder()
                .setCheckpointId(id)
                .setFile(name)
                .setOffset(offset)
                .setLength(length)
                .build();
        stub.withDeadlineAfter(5, TimeUnit.MINUTES).readCheckpoint(request).forEachRemaining(chunk -> {
            CRC32C crc = new CRC32C();
            crc.update(chunk.getData().asReadOnlyByteBuffer());
            onBytes.accept(chunk.getData().size());
            if ((int) crc.getValue() == chunk.getCrc32C()
                    && chunk.getOffset() == offset + part.position()
                    && chunk.getData().size() <= part.remaining()) {
                chunk.getData().copyTo(part);
            }
        });
        if (part.hasRemaining()) {
            throw new MillraceException(ErrorCode.CORRUPT, "a part of " + name + " did not arrive intact");
        }
        return part.array();
    }

    /**
     * Reads what is missing of a file with one call, which may throw gRPC's exception too. It cancels the call when a chunk is rejected,
     * because the server would otherwise wait until its deadline.
     */
    void readRest(Checkpoint.File file, StagedFiles.Incoming incoming, Consumer<ByteBuffer> onChunk)
            throws IOException {
        ReadCheckpointRequest request = request(file, incoming.received());
        try (Context.CancellableContext call = Context.current().withCancellation()) {
            Context outer = call.attach();
            try {
                Iterator<CheckpointChunk> chunks =
                        stub.withDeadlineAfter(1, TimeUnit.HOURS).readCheckpoint(request);
                incoming.append(new Iterator<>() {
                    @Override
                    public boolean hasNext() {
                        return chunks.hasNext();
                    }

                    @Override
                    public CheckpointChunk next() {
                        CheckpointChunk chunk = chunks.next();
                        onChunk.accept(chunk.getData().asReadOnlyByteBuffer());
                        return chunk;
                    }
                });
            } finally {
                call.detach(outer);
            }
        }
        if (!incoming.complete()) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, file.name() + " ended early");
        }
    }

    @Override
    public void close() {
        try {
            var unused = stub.withDeadlineAfter(5, TimeUnit.SECONDS)
                    .closeCheckpoint(CloseCheckpointRequest.newBuilder()
                            .setCheckpointId(id)
                            .build());
            assert unused != null;
        } catch (StatusRuntimeException e) {
            // The server forgets it by itself.
            return;
        }
    }
}
