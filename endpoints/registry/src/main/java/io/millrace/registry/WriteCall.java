package io.millrace.registry;

import io.grpc.Channel;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.ExponentialBackoff;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.AppendBlocksResponse;
import io.millrace.proto.api.v1.PutRecordsEntry;
import io.millrace.proto.api.v1.PutRecordsRequest;
import io.millrace.proto.api.v1.PutRecordsResponse;
import io.millrace.proto.api.v1.ShardBlockResult;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.StreamServiceGrpc.StreamServiceStub;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores the records of one request through the public API, as its caller. Blocks that were certainly rejected because shards or
 * leaders changed are planned again. Those with an unknown outcome are not: that would take a producer ID for each request, and
 * those IDs would displace the ones of real producers. No thread waits, and the steps run one after another.
 */
final class WriteCall {

    /** The time in which rejected blocks are sent again. It covers an election. */
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(10);

    private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(10, 160);

    /** The limit of AppendBlocks. */
    private static final int MAX_BLOCKS = 500;

    /** With RESOURCE_NOT_FOUND for a block, the stream exists, and one of the servers has older metadata. */
    private static final Set<ErrorCode> TRANSIENT = EnumSet.of(
            ErrorCode.SHARD_CLOSED,
            ErrorCode.WRONG_SHARD,
            ErrorCode.NOT_LEADER,
            ErrorCode.NO_LEADER,
            ErrorCode.UNAVAILABLE,
            ErrorCode.RESOURCE_NOT_FOUND);

    /**
     * What all calls share.
     *
     * @param image the latest metadata that this server knows
     * @param executor must not reject a task
     */
    record Parts(Supplier<MetadataImage> image, Environment environment, Executor executor) {}

    private final Parts parts;
    private final WriteRequest request;
    private final StreamServiceStub stub;
    private final long spread;
    private final long startNanos;

    /** Null for the records that are still to be sent. */
    private final @Nullable WriteOutcome[] outcomes;

    private boolean checked;
    private String obstacle = "the stream has no open shard yet";
    private int retries;

    /** @param spread a random number */
    WriteCall(Parts parts, WriteRequest request, Channel asCaller, long spread) {
        this.parts = parts;
        this.request = request;
        this.spread = spread;
        stub = StreamServiceGrpc.newStub(asCaller)
                .withExecutor(Runnable::run)
                .withDeadlineAfter(Calls.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        startNanos = parts.environment().time().monotonicNanos();
        outcomes = new WriteOutcome[request.records().size()];
    }

    /** Returns an outcome for each record. */
    CompletableFuture<List<WriteOutcome>> run() {
        return attempt()
                .thenApply(done -> Arrays.stream(outcomes)
                        .map(outcome -> Objects.requireNonNull(outcome))
                        .toList());
    }

    private CompletableFuture<Void> attempt() {
        MetadataImage image = parts.image().get();
        Optional<WritePlan> found = image.stream(request.stream())
                .filter(stream -> stream.status() != StreamStatus.CREATING)
                .map(stream -> new WritePlan(image.cluster(), stream, spread));
        if (found.isEmpty()) {
            return checked ? retry() : check();
        }
        WritePlan plan = found.get();
        for (int i = 0; i < outcomes.length; i++) {
            if (outcomes[i] == null) {
                WriteFailure fault = plan.fault(request.records().get(i));
                if ((fault != null || !plan.add(i, request.records().get(i))) && !checked) {
                    return check();
                }
                outcomes[i] = fault;
            }
        }
        return send(plan.blocks());
    }

    /** Only a caller who may write learns anything about a stream. */
    private CompletableFuture<Void> check() {
        checked = true;
        PutRecordsRequest dryRun = PutRecordsRequest.newBuilder()
                .setStreamName(request.stream())
                .addRecords(PutRecordsEntry.newBuilder().setPartitionKey("-"))
                .setDryRun(true)
                .build();
        return Reply.<PutRecordsResponse>to(reply -> stub.putRecords(dryRun, reply))
                .handle((response, failure) -> Optional.ofNullable(failure))
                .thenComposeAsync(
                        failure -> failure.isEmpty() ? attempt() : rejected(translated(failure.get())),
                        parts.executor());
    }

    private CompletableFuture<Void> rejected(MillraceException error) {
        // The API does not find a stream that is being created, but a sender would drop its records after status 404.
        if (error.code() == ErrorCode.RESOURCE_NOT_FOUND
                && parts.image().get().stream(request.stream()).isPresent()) {
            checked = false;
            return retry();
        }
        return failRest(WriteFailure.notStored(error));
    }

    private CompletableFuture<Void> send(List<WritePlan.Block> blocks) {
        List<CompletableFuture<Runnable>> calls = new ArrayList<>();
        for (int from = 0; from < blocks.size(); from += MAX_BLOCKS) {
            List<WritePlan.Block> some = blocks.subList(from, Math.min(blocks.size(), from + MAX_BLOCKS));
            AppendBlocksRequest.Builder append =
                    AppendBlocksRequest.newBuilder().setStreamName(request.stream());
            some.forEach(block -> append.addBlocks(block.message()));
            calls.add(Reply.<AppendBlocksResponse>to(reply -> stub.appendBlocks(append.build(), reply))
                    .handle((response, failure) -> () -> record(some, response, failure)));
        }
        return CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
                .thenComposeAsync(
                        ended -> {
                            calls.forEach(call -> call.join().run());
                            return Arrays.asList(outcomes).contains(null)
                                    ? retry()
                                    : CompletableFuture.completedFuture(null);
                        },
                        parts.executor());
    }

    private void record(
            List<WritePlan.Block> blocks, @Nullable AppendBlocksResponse response, @Nullable Throwable failure) {
        if (response == null) {
            MillraceException error = translated(Objects.requireNonNull(failure));
            // A server that stops breaks calls that it has begun.
            WriteFailure outcome =
                    error.code() == ErrorCode.UNAVAILABLE ? WriteFailure.unknown(error) : WriteFailure.ofSent(error);
            blocks.forEach(block -> fail(block, outcome));
            return;
        }
        for (int i = 0; i < blocks.size(); i++) {
            record(blocks.get(i), response.getResults(i));
        }
    }

    private void record(WritePlan.Block block, ShardBlockResult result) {
        if (result.getErrorCode().isEmpty()) {
            WriteOutcome.Stored start = block.start();
            long offset = start.offset() + result.getBaseOffset();
            for (int index : block.indexes()) {
                outcomes[index] = new WriteOutcome.Stored(start.partition(), offset++);
            }
            return;
        }
        ErrorCode code = GrpcErrors.code(result.getErrorCode());
        if (TRANSIENT.contains(code)) {
            obstacle = result.getErrorMessage();
        } else {
            fail(
                    block,
                    WriteFailure.ofSent(new MillraceException(code, result.getErrorMessage())
                            .withRetryAfter(Duration.ofMillis(result.getRetryAfterMillis()))));
        }
    }

    private CompletableFuture<Void> retry() {
        if (parts.environment().time().monotonicNanos() - startNanos > RETRY_TIMEOUT.toNanos()) {
            return failRest(new WriteFailure(
                    503,
                    "Try again. No shard took the record in " + RETRY_TIMEOUT.toSeconds() + " seconds: " + obstacle));
        }
        CompletableFuture<Void> paused = new CompletableFuture<>();
        parts.environment().timers().after(BACKOFF.delay(++retries), () -> paused.complete(null));
        return paused.thenComposeAsync(over -> attempt(), parts.executor());
    }

    private void fail(WritePlan.Block block, WriteFailure failure) {
        block.indexes().forEach(index -> outcomes[index] = failure);
    }

    private CompletableFuture<Void> failRest(WriteFailure failure) {
        Arrays.setAll(outcomes, i -> outcomes[i] == null ? failure : outcomes[i]);
        return CompletableFuture.completedFuture(null);
    }

    private static MillraceException translated(Throwable failure) {
        MillraceException error = GrpcErrors.fromStatus(failure);
        return error.code() == ErrorCode.UNSUPPORTED && !GrpcErrors.isTyped(failure)
                ? new MillraceException(
                        error.code(), "This server stores no records. Write to one that has the role node.")
                : error;
    }
}
