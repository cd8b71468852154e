package io.millrace.raft.checkpoint;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.FileReuse;
import io.millrace.common.log.LogPosition;
import io.millrace.proto.internal.v1.CheckpointFile;
import io.millrace.proto.internal.v1.CheckpointServiceGrpc;
import io.millrace.proto.internal.v1.CheckpointServiceGrpc.CheckpointServiceBlockingStub;
import io.millrace.proto.internal.v1.CloseCheckpointRequest;
import io.millrace.proto.internal.v1.HashCheckpointFileRequest;
import io.millrace.proto.internal.v1.OpenCheckpointRequest;
import io.millrace.proto.internal.v1.OpenCheckpointResponse;
import io.millrace.proto.internal.v1.ReadCheckpointRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One transfer of a checkpoint to this server, on one thread (ADR 0112). Each attempt lists the sender's files, keeps or links what
 * the local disk already has, reserves space for the rest, and downloads it. If the transfer fails, complete files stay for the next.
 */
final class CheckpointTransfer {

    private static final Logger LOG = LoggerFactory.getLogger(CheckpointTransfer.class);
    private static final int MAX_FAILURES = 10;

    /** The list of a million files fits. */
    private static final int MAX_LIST_BYTES = 128 << 20;

    private final Shared shared;
    private final GroupId group;
    private final Consumer<CopyStatus> status;
    private final StagedFiles files;
    private final SpaceBudget.Reservation space;
    private int failures;
    private long totalBytes;
    private long receivedBytes;

    /**
     * What all transfers of a server use.
     *
     * @param pause the delay between attempts
     */
    record Shared(
            NodeId self,
            StagingArea staging,
            SpaceBudget space,
            Timers timers,
            Channels channels,
            Duration pause,
            LongAdder downloaded) {}

    CheckpointTransfer(Shared shared, GroupId group, Consumer<CopyStatus> status) {
        this.shared = shared;
        this.group = group;
        this.status = status;
        files = shared.staging().incoming(group, bytes -> {
            shared.downloaded().add(bytes);
            received(bytes);
        });
        space = shared.space().reservation();
    }

    /** Blocks until the checkpoint is synced to disk, or until several attempts in a row have made no progress. */
    Checkpoint run(CheckpointFetcher.Source source, long minIndex, FileReuse reuse)
            throws IOException, SpaceBudget.NoSpaceException {
        while (true) {
            try {
                return attempt(source, minIndex, reuse);
            } catch (StatusRuntimeException | MillraceException e) {
                failed(e);
            }
        }
    }

    long remainingBytes() {
        return totalBytes - receivedBytes;
    }

    private void received(long bytes) {
        failures = 0;
        receivedBytes += bytes;
        space.release(bytes);
        status.accept(CopyStatus.copying(receivedBytes, totalBytes));
    }

    private void failed(RuntimeException e) {
        failures++;
        LOG.warn("{}: fetching a checkpoint failed, attempt {}: {}", group, failures, e.toString());
        status.accept(
                new CopyStatus("cannot copy what it has missed (" + e.getMessage() + ")", remainingBytes(), true));
        if (failures >= MAX_FAILURES) {
            throw new IllegalStateException("no checkpoint of " + group + " could be fetched", e);
        }
        await();
    }

    private void await() {
        CountDownLatch over = new CountDownLatch(1);
        shared.timers().after(shared.pause(), over::countDown);
        try {
            over.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the server stops", e);
        }
    }

    private Checkpoint attempt(CheckpointFetcher.Source source, long minIndex, FileReuse reuse)
            throws IOException, SpaceBudget.NoSpaceException {
        String endpoint = source.endpoint()
                .orElseThrow(() -> new MillraceException(ErrorCode.UNAVAILABLE, "no endpoint of the leader is known"));
        CheckpointServiceBlockingStub stub =
                CheckpointServiceGrpc.newBlockingStub(shared.channels().to(endpoint));
        OpenCheckpointResponse opened = stub.withDeadlineAfter(5, TimeUnit.MINUTES)
                .withMaxInboundMessageSize(MAX_LIST_BYTES)
                .openCheckpoint(OpenCheckpointRequest.newBuilder()
                        .setGroup(group.value())
                        .setNodeId(shared.self().value())
                        .setReplacesEarlier(true)
                        .setMinIndex(Math.max(0, minIndex))
                        .build());
        try (space) {
            List<Checkpoint.File> missing = missing(stub, opened, reuse);
            totalBytes = missing.stream().mapToLong(Checkpoint.File::size).sum();
            receivedBytes = 0;
            space.add(totalBytes, SpaceBudget.Priority.LASTING);
            for (Checkpoint.File file : missing) {
                space.confirm();
                fetch(stub, opened.getCheckpointId(), file);
            }
            reuse.complete(offered(opened), files.dir(), new Parts(stub, opened.getCheckpointId()));
        } finally {
            close(stub, opened.getCheckpointId());
        }
        StagedFiles complete = shared.staging().complete(group);
        LOG.info(
                "{}: fetched a checkpoint at log index {} from {}, for which it downloaded {} of {} bytes",
                group,
                opened.getIndex(),
                endpoint,
                totalBytes,
                opened.getFilesList().stream()
                        .mapToLong(CheckpointFile::getSize)
                        .sum());
        return new DirectoryCheckpoint(
                complete.dir(), new LogPosition(opened.getTerm(), opened.getIndex()), complete::delete);
    }

    /** Leaves only files of this checkpoint, or their substitutes, in the staging directory, and returns the others. */
    private List<Checkpoint.File> missing(
            CheckpointServiceBlockingStub stub, OpenCheckpointResponse opened, FileReuse reuse) throws IOException {
        FileReuse.Plan plan = reuse.prepare(offered(opened), Files.createDirectories(files.dir()));
        Set<String> present = new HashSet<>(plan.reused());
        List<Checkpoint.File> missing = new ArrayList<>();
        for (Checkpoint.File file : plan.needed()) {
            if (isStaged(stub, opened.getCheckpointId(), file)) {
                present.add(file.name());
            } else {
                missing.add(file);
            }
        }
        files.retain(present);
        return missing;
    }

    /** Another checkpoint can have different contents under the same name and size. */
    private boolean isStaged(CheckpointServiceBlockingStub stub, String id, Checkpoint.File file) throws IOException {
        Optional<Path> staged = files.existing(file.name(), file.size());
        if (staged.isEmpty()) {
            return false;
        }
        ByteString theirs = stub.withDeadlineAfter(5, TimeUnit.MINUTES)
                .hashCheckpointFile(HashCheckpointFileRequest.newBuilder()
                        .setCheckpointId(id)
                        .setFile(file.name())
                        .build())
                .getSha256();
        return Arrays.equals(theirs.toByteArray(), FileHash.of(staged.get()));
    }

    /** Resumes after the last byte that arrived in order, as long as the other member holds the checkpoint. */
    private void fetch(CheckpointServiceBlockingStub stub, String id, Checkpoint.File file) throws IOException {
        StagedFiles.Incoming incoming = files.create(file.name(), file.size());
        while (!incoming.complete()) {
            ReadCheckpointRequest request = ReadCheckpointRequest.newBuilder()
                    .setCheckpointId(id)
                    .setFile(file.name())
                    .setOffset(incoming.received())
                    .build();
            try {
                read(stub, request, incoming);
                if (!incoming.complete()) {
                    throw new MillraceException(ErrorCode.UNAVAILABLE, file.name() + " ended early");
                }
            } catch (StatusRuntimeException | MillraceException e) {
                if (GrpcErrors.fromStatus(e).code() == ErrorCode.RESOURCE_NOT_FOUND) {
                    throw e;
                }
                failed(e);
            }
        }
    }

    /** Cancels the call if a chunk is rejected, because the sender would otherwise wait until its deadline. */
    private void read(CheckpointServiceBlockingStub stub, ReadCheckpointRequest request, StagedFiles.Incoming incoming)
            throws IOException {
        try (Context.CancellableContext call = Context.current().withCancellation()) {
            Context before = call.attach();
            try {
                incoming.append(stub.withDeadlineAfter(1, TimeUnit.HOURS).readCheckpoint(request));
            } finally {
                call.detach(before);
            }
        }
    }

    private void close(CheckpointServiceBlockingStub stub, String id) {
        try {
            var unused = stub.withDeadlineAfter(5, TimeUnit.SECONDS)
                    .closeCheckpoint(CloseCheckpointRequest.newBuilder()
                            .setCheckpointId(id)
                            .build());
            assert unused != null;
        } catch (StatusRuntimeException e) {
            LOG.debug("{}: the checkpoint will expire on the other server", group, e);
        }
    }

    private static List<Checkpoint.File> offered(OpenCheckpointResponse opened) {
        return opened.getFilesList().stream()
                .map(file -> new Checkpoint.File(file.getName(), file.getSize()))
                .toList();
    }

    /** Downloads the parts of files that the state machine asks for. */
    private final class Parts implements FileReuse.Sender {

        private final CheckpointServiceBlockingStub stub;
        private final String id;

        Parts(CheckpointServiceBlockingStub stub, String id) {
            this.stub = stub;
            this.id = id;
        }

        @Override
        public byte[] read(String name, long offset, int length) {
            ReadCheckpointRequest request = ReadCheckpointRequest.newBuilder()
                    .setCheckpointId(id)
                    .setFile(name)
                    .setOffset(offset)
                    .setLength(length)
                    .build();
            while (true) {
                try {
                    return read(request);
                } catch (StatusRuntimeException | MillraceException e) {
                    if (GrpcErrors.fromStatus(e).code() == ErrorCode.RESOURCE_NOT_FOUND) {
                        throw e;
                    }
                    failed(e);
                }
            }
        }

        private byte[] read(ReadCheckpointRequest request) {
            ByteBuffer part = ByteBuffer.allocate(request.getLength());
            stub.withDeadlineAfter(5, TimeUnit.MINUTES).readCheckpoint(request).forEachRemaining(chunk -> {
                CRC32C crc = new CRC32C();
                crc.update(chunk.getData().asReadOnlyByteBuffer());
                shared.downloaded().add(chunk.getData().size());
                if ((int) crc.getValue() == chunk.getCrc32C()
                        && chunk.getOffset() == request.getOffset() + part.position()
                        && chunk.getData().size() <= part.remaining()) {
                    chunk.getData().copyTo(part);
                }
            });
            if (part.hasRemaining()) {
                throw new MillraceException(
                        ErrorCode.CORRUPT, "a part of " + request.getFile() + " did not arrive intact");
            }
            return part.array();
        }

        @Override
        public void reserve(long bytes) throws SpaceBudget.NoSpaceException {
            totalBytes += bytes;
            space.add(bytes, SpaceBudget.Priority.LASTING);
        }

        @Override
        public void stored(long bytes) throws SpaceBudget.NoSpaceException {
            received(Math.min(bytes, remainingBytes()));
            space.confirm();
        }
    }
}
