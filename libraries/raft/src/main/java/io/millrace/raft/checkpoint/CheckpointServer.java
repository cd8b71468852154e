package io.millrace.raft.checkpoint;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.common.env.AwakeTime;
import io.millrace.common.env.Environment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers.Timer;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.Checkpoint;
import io.millrace.proto.internal.v1.CheckpointChunk;
import io.millrace.proto.internal.v1.CheckpointFile;
import io.millrace.proto.internal.v1.CheckpointServiceGrpc.CheckpointServiceImplBase;
import io.millrace.proto.internal.v1.CloseCheckpointRequest;
import io.millrace.proto.internal.v1.CloseCheckpointResponse;
import io.millrace.proto.internal.v1.DescribeDelayRequest;
import io.millrace.proto.internal.v1.DescribeDelayResponse;
import io.millrace.proto.internal.v1.DescribeReplicaRequest;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import io.millrace.proto.internal.v1.HashCheckpointFileRequest;
import io.millrace.proto.internal.v1.HashCheckpointFileResponse;
import io.millrace.proto.internal.v1.OpenCheckpointRequest;
import io.millrace.proto.internal.v1.OpenCheckpointResponse;
import io.millrace.proto.internal.v1.ReadCheckpointRequest;
import io.millrace.proto.internal.v1.ReleaseCheckpointFilesRequest;
import io.millrace.proto.internal.v1.ReleaseCheckpointFilesResponse;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Serves this process' checkpoints to other members. All disk work happens on one thread, {@code checkpoint-send-…}: a
 * repair must not take the disk away from the writers.
 */
public final class CheckpointServer extends CheckpointServiceImplBase implements AutoCloseable {

    private static final Duration LONGEST_CHECK = Duration.ofSeconds(5);

    private final Replicas replicas;
    private final Environment env;
    private final CheckpointShelf shelf;
    private final SendRate rate;
    private final ExecutorService sender;
    private final Timer expiry;

    /**
     * Serves at once.
     *
     * @param name of this server, for thread names
     * @param bytesPerSecond of all transfers together
     * @param forgetAfter a checkpoint that nobody reads for so long is closed
     */
    public CheckpointServer(
            String name, Replicas replicas, Environment env, long bytesPerSecond, Duration forgetAfter) {
        this.replicas = replicas;
        this.env = env;
        // Read in each check; who fetches from a server that stood still must find its checkpoint again.
        TimeSource awake = new AwakeTime(env.time(), LONGEST_CHECK.multipliedBy(2));
        shelf = new CheckpointShelf(replicas::checkpoint, awake, env.random("checkpoints"), forgetAfter);
        rate = new SendRate(env.time(), bytesPerSecond);
        sender = Executors.newSingleThreadExecutor(task -> {
            Thread thread = new Thread(task, "checkpoint-send-" + name);
            thread.setDaemon(true);
            return thread;
        });
        Duration check = forgetAfter.compareTo(LONGEST_CHECK) < 0 ? forgetAfter : LONGEST_CHECK;
        expiry = env.timers().every(check, () -> onSender(shelf::expire));
    }

    /** Returns the holds on the logs of those who fetch checkpoints. */
    public NeededLog neededLog() {
        return shelf.neededLog();
    }

    /** Replaces the limit of all transfers together. The supplier is asked for each chunk, and must not block. */
    public void limitRate(LongSupplier bytesPerSecond) {
        rate.limit(bytesPerSecond);
    }

    @Override
    public void openCheckpoint(OpenCheckpointRequest request, StreamObserver<OpenCheckpointResponse> answer) {
        GroupId group = new GroupId(request.getGroup());
        if (!request.getFromLeader()) {
            onSender(() -> answer(answer, () -> open(request, request.getMinIndex())));
            return;
        }
        CompletableFuture<?> unused = replicas.barrier(group).whenComplete((index, failure) -> {
            if (failure == null) {
                onSender(() -> answer(answer, () -> open(request, Math.max(index, request.getMinIndex()))));
            } else {
                answer.onError(GrpcErrors.toStatus(failure));
            }
        });
        assert unused != null;
    }

    private OpenCheckpointResponse open(OpenCheckpointRequest request, long minIndex) {
        CheckpointShelf.Holder holder = openAndHold(request, minIndex);
        Checkpoint checkpoint = holder.checkpoint();
        OpenCheckpointResponse.Builder response = OpenCheckpointResponse.newBuilder()
                .setCheckpointId(holder.id())
                .setConfiguration(replicas.configuration(new GroupId(request.getGroup())))
                .setTerm(checkpoint.position().term())
                .setIndex(checkpoint.position().index());
        checkpoint
                .files()
                .forEach(file -> response.addFiles(
                        CheckpointFile.newBuilder().setName(file.name()).setSize(file.size())));
        return response.build();
    }

    /** A large checkpoint takes so long to create that the log must be held first. */
    private CheckpointShelf.Holder openAndHold(OpenCheckpointRequest request, long minIndex) {
        GroupId group = new GroupId(request.getGroup());
        String node = request.getNodeId();
        // A node may have the ID under which backups ask, but no backup replaces its earlier checkpoints.
        if (node.equals(RemoteCheckpoint.BACKUP) && !request.getReplacesEarlier()) {
            return openReaching(request, minIndex);
        }
        if (request.getNeedsNoLog()) {
            neededLog().release(group, node);
            return openReaching(request, minIndex);
        }
        neededLog().hold(group, node, replicas.describe(group).getAppliedIndex());
        try {
            CheckpointShelf.Holder holder = openReaching(request, minIndex);
            neededLog().hold(group, node, holder.checkpoint().position().index());
            return holder;
        } catch (RuntimeException e) {
            neededLog().release(group, node);
            throw e;
        }
    }

    private CheckpointShelf.Holder openReaching(OpenCheckpointRequest request, long minIndex) {
        CheckpointShelf.Holder holder = shelf.open(
                new GroupId(request.getGroup()), minIndex, request.getNodeId(), request.getReplacesEarlier());
        long index = holder.checkpoint().position().index();
        if (index < minIndex) {
            shelf.close(holder.id());
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE, "this replica is at log index " + index + ", not yet at " + minIndex);
        }
        return holder;
    }

    @Override
    public void readCheckpoint(ReadCheckpointRequest request, StreamObserver<CheckpointChunk> answer) {
        ServerCallStreamObserver<CheckpointChunk> call = (ServerCallStreamObserver<CheckpointChunk>) answer;
        Runnable stillWanted = () -> shelf.touch(request.getCheckpointId());
        FileSender file = new FileSender(call, () -> open(request), rate, env.timers(), this::onSender, stillWanted);
        call.setOnReadyHandler(file::wake);
        call.setOnCancelHandler(file::wake);
        file.wake();
    }

    private FileSender.OpenFile open(ReadCheckpointRequest request) throws IOException {
        Checkpoint checkpoint = shelf.touch(request.getCheckpointId()).checkpoint();
        Checkpoint.File file = file(checkpoint, request.getFile());
        if (request.getOffset() < 0 || request.getOffset() > file.size()) {
            throw new MillraceException(
                    ErrorCode.VALIDATION, "offset " + request.getOffset() + " is not in a file of " + file.size());
        }
        return new FileSender.OpenFile(
                checkpoint.read(file.name(), request.getOffset()),
                request.getOffset(),
                request.getLength() <= 0
                        ? file.size()
                        : Math.min(file.size(), request.getOffset() + request.getLength()));
    }

    private static Checkpoint.File file(Checkpoint checkpoint, String name) {
        return checkpoint
                .file(name)
                .orElseThrow(() ->
                        new MillraceException(ErrorCode.VALIDATION, "'" + name + "' is not a file of the checkpoint"));
    }

    @Override
    public void hashCheckpointFile(
            HashCheckpointFileRequest request, StreamObserver<HashCheckpointFileResponse> answer) {
        onSender(() -> answer(answer, () -> {
            Checkpoint checkpoint = shelf.touch(request.getCheckpointId()).checkpoint();
            try (InputStream in =
                    checkpoint.read(file(checkpoint, request.getFile()).name(), 0)) {
                byte[] sha256 = FileHash.of(in);
                shelf.touch(request.getCheckpointId());
                return HashCheckpointFileResponse.newBuilder()
                        .setSha256(ByteString.copyFrom(sha256))
                        .build();
            } catch (IOException e) {
                throw new MillraceException(ErrorCode.UNAVAILABLE, "cannot read " + request.getFile(), e);
            }
        }));
    }

    @Override
    public void releaseCheckpointFiles(
            ReleaseCheckpointFilesRequest request, StreamObserver<ReleaseCheckpointFilesResponse> answer) {
        onSender(() -> answer(answer, () -> {
            shelf.release(request.getCheckpointId(), request.getFilesList());
            return ReleaseCheckpointFilesResponse.getDefaultInstance();
        }));
    }

    @Override
    public void closeCheckpoint(CloseCheckpointRequest request, StreamObserver<CloseCheckpointResponse> answer) {
        onSender(() -> answer(answer, () -> {
            shelf.close(request.getCheckpointId());
            return CloseCheckpointResponse.getDefaultInstance();
        }));
    }

    @Override
    public void describeReplica(DescribeReplicaRequest request, StreamObserver<DescribeReplicaResponse> answer) {
        answer(answer, () -> {
            GroupId group = new GroupId(request.getGroup());
            if (request.getWantsEntry()) {
                onSender(() -> replicas.addEmptyEntry(group));
            }
            DescribeReplicaResponse.Builder response = replicas.describe(group).toBuilder();
            if (request.getWantsTerms()) {
                response.addAllTerms(replicas.terms(group));
            }
            if (request.getOriginOfIndex() > 0) {
                replicas.origin(group, request.getOriginOfIndex()).ifPresent(response::setEntryOrigin);
            }
            return response.build();
        });
    }

    @Override
    public void describeDelay(DescribeDelayRequest request, StreamObserver<DescribeDelayResponse> answer) {
        answer(
                answer,
                () -> DescribeDelayResponse.newBuilder()
                        .setWorstNanos(replicas.worstDelay().toNanos())
                        .build());
    }

    private static <T> void answer(StreamObserver<T> observer, Supplier<T> work) {
        T response;
        try {
            response = work.get();
        } catch (RuntimeException e) {
            observer.onError(GrpcErrors.toStatus(e));
            return;
        } catch (Error e) {
            // The caller would otherwise wait for minutes.
            observer.onError(GrpcErrors.toStatus(e));
            throw e;
        }
        observer.onNext(response);
        observer.onCompleted();
    }

    private void onSender(Runnable task) {
        try {
            sender.execute(task);
        } catch (RejectedExecutionException stopped) {
            // The process ends; callers see their connection close.
            return;
        }
    }

    /** Stops sending and closes all checkpoints. */
    @Override
    public void close() {
        expiry.cancel();
        sender.shutdownNow();
        shelf.closeAll();
    }
}
