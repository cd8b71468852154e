package io.millrace.client.internal.produce;

import io.millrace.client.CloseReport;
import io.millrace.client.Header;
import io.millrace.client.NewRecord;
import io.millrace.client.Producer;
import io.millrace.client.ProducerOptions;
import io.millrace.client.ProducerOptions.WhenFull;
import io.millrace.client.PutFailedException;
import io.millrace.client.PutResult;
import io.millrace.client.RecordDetails;
import io.millrace.client.SentRecord;
import io.millrace.client.internal.crypto.Envelope;
import io.millrace.client.internal.map.ShardMap;
import io.millrace.client.internal.map.ShardMapFollower;
import io.millrace.client.internal.net.ClientChannels;
import io.millrace.client.metrics.ClientMetrics;
import io.millrace.client.tracing.ClientTracing;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeader;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.hash.HashKey;
import io.millrace.common.record.BinaryKeys;
import io.millrace.common.record.UserRecord;
import io.millrace.common.record.Utf8;
import io.millrace.proto.api.v1.ShardBlock;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link Producer}. This class validates records, keeps them within the byte budget, and passes them to the
 * {@link Dispatcher}.
 */
public final class StreamProducer implements Producer {

    private static final Logger LOG = LoggerFactory.getLogger(StreamProducer.class);
    private static final int MAX_KEY_CHARACTERS = 256;
    private static final int MAX_RECORD_BYTES = 10 * 1024 * 1024;

    /** How long the callback thread may take when the client is closed. */
    private static final Duration LAST_CALLBACKS_TIMEOUT = Duration.ofSeconds(1);

    private final String stream;
    private final ProducerOptions options;
    private final Environment environment;
    private final Optional<Envelope> envelope;
    private final ByteBudget budget;
    private final ProducerMetrics metrics;
    private final Dispatcher dispatcher;
    private final ResultReports reports;
    private final ClientTracing tracing;
    private final Runnable onClose;
    private final Runnable leaveClient;

    /** The records that a close has failed, until they are reported. Guarded by this. */
    private final List<Completions> abandoned = new ArrayList<>();

    /**
     * The dependencies of a producer.
     *
     * @param callbacks the executor on which futures complete
     * @param limits the throughput limits of a shard
     * @param metrics the collector for metrics
     * @param tracing adds the trace context to records
     * @param stamp adds to each block what it needs when it is sent, such as its transaction
     * @param onClose the action to run after the producer is closed
     */
    public record Parts(
            ShardMapFollower maps,
            ClientChannels channels,
            Environment environment,
            Executor callbacks,
            ShardLimits limits,
            ClientMetrics metrics,
            ClientTracing tracing,
            Consumer<ShardBlock.Builder> stamp,
            Runnable onClose) {}

    public StreamProducer(ShardMap first, ProducerOptions options, Parts parts) {
        this.stream = first.stream();
        this.options = options;
        this.environment = parts.environment;
        this.reports = new ResultReports(parts.callbacks);
        this.onClose = parts.onClose;
        // A record with headers cannot be aggregated.
        this.tracing = ProducerShape.of(options).aggregates() ? ClientTracing.NONE : parts.tracing;
        envelope = options.encryption().map(keys -> new Envelope(keys, stream));
        budget = new ByteBudget(options.bufferBytes());
        metrics = new ProducerMetrics(parts.metrics, stream, budget::used);
        dispatcher = new Dispatcher(
                first,
                new Dispatcher.Parts(
                        parts.maps,
                        parts.channels,
                        parts.environment,
                        ProducerShape.of(options),
                        options.requestTimeout(),
                        metrics,
                        budget,
                        reports,
                        parts.stamp));
        if (options.rateLimitPercent() > 0) {
            var unused = parts.limits
                    .perShard()
                    .thenAccept(rate -> dispatcher.limit(rate.percent(options.rateLimitPercent())));
        }
        leaveClient = parts.channels.onClose(this::abort);
    }

    @Override
    public CompletableFuture<PutResult> send(String partitionKey, byte[] data) {
        return enqueue(pending(null), partitionKey, null, data);
    }

    @Override
    public CompletableFuture<PutResult> send(String partitionKey, HashKey explicitHashKey, byte[] data) {
        return enqueue(pending(null), partitionKey, explicitHashKey, data);
    }

    @Override
    public CompletableFuture<PutResult> send(NewRecord record) {
        if (record.key().length == 0) {
            return refused(new MillraceException(
                    ErrorCode.VALIDATION, "the key is empty; a record needs one to select its shard"));
        }
        return enqueue(pending(null), record.key(), record.value(), record.headers());
    }

    @Override
    public CompletableFuture<PutResult> sendTo(
            HashKey partition, byte @Nullable [] key, byte @Nullable [] value, List<Header> headers) {
        return enqueue(pending(partition), key, value, headers);
    }

    private CompletableFuture<PutResult> enqueue(
            Pending pending, byte @Nullable [] key, byte @Nullable [] value, List<Header> headers) {
        try {
            return enqueue(Draft.of(stored(key, value, tracing.inject(headers)), pending));
        } catch (MillraceException unusable) {
            return refused(unusable);
        }
    }

    /** Validates a record, encodes its headers, and encrypts its value. */
    private BatchRecord stored(byte @Nullable [] givenKey, byte @Nullable [] givenValue, List<Header> givenHeaders) {
        byte[] value = givenValue;
        ByteBuffer key = givenKey == null ? ByteBuffer.allocate(0) : ByteBuffer.wrap(givenKey);
        if (envelope.isPresent()) {
            if (value == null) {
                throw new MillraceException(
                        ErrorCode.VALIDATION,
                        "a null value cannot be encrypted; send an empty value, or use a producer without encryption");
            }
            value = envelope.get()
                    .seal(
                            StandardCharsets.UTF_8
                                    .decode(BinaryKeys.partitionKey(key))
                                    .toString()
                                    .getBytes(StandardCharsets.UTF_8),
                            value);
        }
        return withHeaders(givenKey == null ? null : key, value, givenHeaders);
    }

    private static BatchRecord withHeaders(
            @Nullable ByteBuffer key, byte @Nullable [] value, List<Header> givenHeaders) {
        long size = (key == null ? 0L : key.remaining()) + (value == null ? 0 : value.length);
        List<RecordHeader> headers = new ArrayList<>(givenHeaders.size());
        for (Header header : givenHeaders) {
            if (!Utf8.isWellFormed(header.name())) {
                throw new MillraceException(
                        ErrorCode.VALIDATION,
                        "the name of header " + headers.size() + " has half a surrogate pair, so it is not valid text");
            }
            byte[] name = header.name().getBytes(StandardCharsets.UTF_8);
            byte[] bytes = header.value();
            size += 2L + name.length + (bytes == null ? 0 : bytes.length);
            headers.add(new RecordHeader(ByteBuffer.wrap(name), bytes == null ? null : ByteBuffer.wrap(bytes)));
        }
        if (size > MAX_RECORD_BYTES) {
            throw new MillraceException(
                    ErrorCode.VALIDATION,
                    "a record may have at most " + MAX_RECORD_BYTES
                            + " bytes with its key and headers, but this one has " + size);
        }
        return new BatchRecord(key, value == null ? null : ByteBuffer.wrap(value), RecordHeaders.of(headers), -1);
    }

    private Pending pending(@Nullable HashKey partition) {
        long now = environment.time().monotonicNanos();
        return new Pending(now, now + options.deliveryTimeout().toNanos(), partition);
    }

    private CompletableFuture<PutResult> enqueue(
            Pending pending, String partitionKey, @Nullable HashKey explicit, byte[] payload) {
        try {
            byte[] key = Utf8.ofPartitionKey(partitionKey);
            byte[] data = envelope.isPresent() ? envelope.get().seal(key, payload) : payload;
            Optional<MillraceException> refusal = check(partitionKey, key, data);
            if (refusal.isPresent()) {
                return refused(refusal.get());
            }
            // No block format has both headers and an explicit hash key.
            List<Header> trace = explicit == null ? tracing.inject(List.of()) : List.of();
            return enqueue(
                    trace.isEmpty()
                            ? new Draft(key, explicit, ByteBuffer.wrap(data), pending)
                            : Draft.of(withHeaders(ByteBuffer.wrap(key), data, trace), pending));
        } catch (MillraceException unusable) {
            return refused(unusable);
        }
    }

    private CompletableFuture<PutResult> enqueue(Draft record) {
        int cost = record.cost();
        if (!reserve(cost)) {
            return refused(new MillraceException(
                    ErrorCode.OVERLOADED,
                    "the producer's buffer of " + options.bufferBytes() + " bytes is full; the record was not sent"));
        }
        Optional<MillraceException> ended = dispatcher.append(record);
        if (ended.isPresent()) {
            budget.release(cost);
            return refused(ended.get());
        }
        return record.pending.result;
    }

    /** Returns a failed future for a record that was never sent. */
    private static CompletableFuture<PutResult> refused(MillraceException why) {
        String message = Optional.ofNullable(why.getMessage()).orElse(why.code().name());
        return CompletableFuture.failedFuture(new PutFailedException(why.code(), message, List.of()));
    }

    private boolean reserve(int cost) {
        if (options.whenFull() == WhenFull.FAIL) {
            return budget.tryAcquire(cost);
        }
        try {
            return budget.acquire(cost, options.deliveryTimeout());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Checks the constraints on a record that do not depend on the stream, as defined by the AWS PutRecord API. */
    private static Optional<MillraceException> check(String partitionKey, byte[] key, byte[] data) {
        int characters =
                key.length <= MAX_KEY_CHARACTERS ? key.length : partitionKey.codePointCount(0, partitionKey.length());
        if (characters == 0 || characters > MAX_KEY_CHARACTERS) {
            return Optional.of(new MillraceException(
                    ErrorCode.VALIDATION,
                    "a partition key must have 1 to " + MAX_KEY_CHARACTERS + " characters, but this one has "
                            + characters));
        }
        long size = (long) key.length + data.length;
        if (size > MAX_RECORD_BYTES) {
            return Optional.of(new MillraceException(
                    ErrorCode.VALIDATION,
                    "a record may have at most " + MAX_RECORD_BYTES + " bytes with its key, but this one has " + size));
        }
        return Optional.empty();
    }

    @Override
    public PutResult put(String partitionKey, byte[] data) {
        Pending pending = pending(null);
        pending.isBlocking = true;
        try {
            return enqueue(pending, partitionKey, null, data).get();
        } catch (ExecutionException e) {
            throw GrpcErrors.fromStatus(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MillraceException(ErrorCode.OUTCOME_UNKNOWN, "interrupted while the record was being sent", e);
        }
    }

    @Override
    public void flush() {
        awaitResults(options.deliveryTimeout().plus(options.requestTimeout()));
    }

    @Override
    public CloseReport close(Duration deadline) {
        dispatcher.end(new MillraceException(ErrorCode.UNAVAILABLE, "the producer of " + stream + " is closed"));
        awaitResults(deadline);
        leaveClient.run();
        var unused = stop("the producer was closed before the record was stored");
        return takeReport();
    }

    /** Fails every record, because the client is being closed. */
    private void abort(MillraceException why) {
        dispatcher.end(why);
        if (stop("the client was closed before the record was stored")) {
            LOG.warn(
                    "The client was closed before its producer of {}, whose remaining records fail. Close producers first.",
                    stream);
        }
        await(reports.awaitable(), LAST_CALLBACKS_TIMEOUT);
        reports.reportRemaining();
    }

    /** Fails the remaining records, and returns whether there were any. */
    private synchronized boolean stop(String reason) {
        Completions left = dispatcher.failAll(new MillraceException(ErrorCode.UNAVAILABLE, reason));
        dispatcher.close();
        metrics.close();
        onClose.run();
        abandoned.add(left);
        return !left.isEmpty();
    }

    /** Reports also the records that failed because the client was closed first. */
    private synchronized CloseReport takeReport() {
        CloseReport report = CloseReport.of(asSent(Completions::notStored), asSent(Completions::outcomeUnknown));
        abandoned.clear();
        return report;
    }

    /** Restores the records to the form in which the application supplied them. */
    private List<SentRecord> asSent(Function<Completions, List<Draft>> kind) {
        return abandoned.stream()
                .map(kind)
                .flatMap(List::stream)
                .map(this::asSent)
                .toList();
    }

    private SentRecord asSent(Draft record) {
        UserRecord sent = record.userRecord();
        return new SentRecord(
                sent.partitionKey(),
                Optional.ofNullable(sent.explicitHashKey()),
                Optional.ofNullable(record.pending.partition),
                envelope.map(cipher -> cipher.open(record.key, sent.data())).orElse(sent.data()),
                record.original == null ? null : new RecordDetails(record.original));
    }

    @Override
    public void close() {
        CloseReport left = close(options.deliveryTimeout());
        if (!left.isClean()) {
            LOG.warn(
                    "Closed a producer of {} with {} records that are not stored and {} that may be",
                    stream,
                    left.notStored().size(),
                    left.outcomeUnknown().size());
            // The futures are all that tells this caller which records have failed.
            await(reports.awaitable(), options.requestTimeout());
        }
    }

    /** Sends the queued records, and waits until the application has been told their results. */
    private void awaitResults(Duration timeout) {
        long start = environment.time().monotonicNanos();
        await(dispatcher.undecided().stream().map(record -> record.result).toList(), timeout);
        await(reports.awaitable(), timeout.minusNanos(environment.time().monotonicNanos() - start));
    }

    private static void await(List<? extends CompletableFuture<?>> futures, Duration timeout) {
        try {
            CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
                    .get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            // The futures of the records report the failure.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public long pendingBytes() {
        return budget.used();
    }
}
