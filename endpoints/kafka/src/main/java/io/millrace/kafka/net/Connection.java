package io.millrace.kafka.net;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.kafka.api.Client;
import io.millrace.kafka.api.KafkaErrors;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.protocol.BadRequestException;
import io.millrace.kafka.protocol.Request;
import io.millrace.kafka.protocol.Response;
import io.millrace.proto.api.v1.Caller;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's connection. It starts requests in order and answers them in order. A Produce request starts while earlier
 * Produce requests are in progress, and any other waits until all earlier ones are answered. The socket is read only
 * while another request could be accepted, or by {@link ReadAhead}. Used only on the channel's thread, unless {@link Client} says otherwise.
 */
final class Connection extends ChannelInboundHandlerAdapter
        implements Client, ConnectionMemory.Watched, Login.Transport {

    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

    static final int MAX_IN_PROGRESS = 32;

    static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    private final Shared shared;
    private final String listener;
    private final Channel channel;
    private final InetAddress address;
    private final FrameReader frames;
    private final Login login;
    private final Timeouts timeouts;
    private final Deque<Exchange> inProgress = new ArrayDeque<>();
    private final Map<Class<?>, Object> attachments = new HashMap<>();
    private final ConnectionMemory memory;
    private final WriteThrottle writes;
    private final ClientRefresh refresh;
    private final HangUp hangUp;
    private final ReadAhead readAhead;
    private final long acceptedMicros;
    private final long acceptedEra;

    private @Nullable Exchange waiting;
    private @Nullable ScheduledFuture<?> checks;

    /** The client ID of the latest write. */
    private String writerId = "";

    private int pauses;
    private boolean expired;
    private boolean closing;

    Connection(Shared shared, String listener, Channel channel, InetAddress address) {
        this.shared = shared;
        this.listener = listener;
        this.channel = channel;
        this.address = address;
        frames = new FrameReader(() -> channel.eventLoop().execute(this::memoryGranted));
        login = new Login(shared, channel, address, this);
        memory = new ConnectionMemory(shared, channel, address.getHostAddress(), login.authentication(), frames, this);
        writes = new WriteThrottle(
                () -> shared.mechanisms.authenticator().writeUsage(login.caller(), writerId), shared::nanos);
        timeouts = new Timeouts(shared::nanos);
        hangUp = new HangUp(channel, shared.metrics, this::advance);
        readAhead = new ReadAhead(channel, frames, this);
        refresh = new ClientRefresh(shared, channel.eventLoop(), hangUp);
        // A jump between these two readings must not give a time from before it the new era.
        acceptedEra = shared.era();
        acceptedMicros = shared.acceptedMicros();
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        shared.drain.add(refresh);
        long millis = CHECK_INTERVAL.toMillis();
        checks = channel.eventLoop()
                .scheduleWithFixedDelay(() -> guarded(this::check), millis, millis, TimeUnit.MILLISECONDS);
        advance();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (closing) {
            ReferenceCountUtil.release(message);
            return;
        }
        ByteBuf bytes = (ByteBuf) message;
        if (!frames.isInFrame()) {
            timeouts.restartReading();
        }
        memory.received(bytes.readableBytes());
        frames.add(bytes);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        advance();
        readAhead.proceed();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (channel.isWritable()) {
            channel.eventLoop().execute(this::advance);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
        if (failure instanceof IOException && !(failure instanceof SSLException)) {
            closing = true;
            var unused = channel.close();
        } else if (failure.getCause() instanceof NotSslRecordException) {
            // Its message quotes the bytes, which may hold a password.
            close(CloseReason.TLS, "the client does not use TLS; set its security.protocol to SSL or SASL_SSL");
        } else if (failure instanceof SSLException || failure.getCause() instanceof SSLException) {
            close(CloseReason.TLS, String.valueOf(failure.getMessage()));
        } else {
            LOG.error("A Kafka connection failed", failure);
            close(CloseReason.FAILED_REQUEST, "an internal error occurred");
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        // With TLS, the last requests of a client with acks=0 can arrive together with the end of the connection.
        advance();
        closing = true;
        if (checks != null) {
            checks.cancel(false);
        }
        frames.close();
        memory.watch();
        login.close();
        refresh.close();
        if (waiting != null) {
            waiting.frame.release();
            waiting = null;
        }
        for (Exchange exchange : inProgress) {
            if (exchange.context != null && exchange.request.expectsResponse()) {
                exchange.context.cancel();
            }
            if (exchange.done) {
                exchange.releaseBuffers();
            }
        }
        attachments.values().forEach(Connection::closeAttachment);
    }

    /** Does everything that is possible now. */
    private void advance() {
        guarded(() -> {
            boolean started = true;
            while (started && !closing) {
                respond();
                started = startNext();
            }
        });
        channel.flush();
        memory.watch();
    }

    private void memoryGranted() {
        timeouts.restartReading();
        advance();
    }

    private interface Step {
        void run() throws BadRequestException;
    }

    private void guarded(Step step) {
        try {
            step.run();
        } catch (BadRequestException e) {
            close(CloseReason.BAD_REQUEST, String.valueOf(e.getMessage()));
        } catch (MillraceException e) {
            if (e.code() == ErrorCode.UNAUTHENTICATED) {
                var unused = login.authentication().failed();
                close(CloseReason.AUTHENTICATION, String.valueOf(e.getMessage()));
            } else if (e.code() == ErrorCode.THROUGHPUT_EXCEEDED) {
                close(CloseReason.TOO_MANY_CONNECTIONS, String.valueOf(e.getMessage()));
            } else {
                close(CloseReason.FAILED_REQUEST, String.valueOf(e.getMessage()));
            }
        } catch (RuntimeException e) {
            LOG.error("The response to a Kafka request could not be sent", e);
            close(CloseReason.FAILED_REQUEST, "an internal error occurred");
        }
    }

    /** Returns false if nothing more can be started now. */
    private boolean startNext() throws BadRequestException {
        if (expired && inProgress.isEmpty() && !memory.hasUnsent()) {
            close(CloseReason.EXPIRED, "it has reached tls.max-connection-age");
        }
        if (hangUp.isDue()
                && inProgress.stream().noneMatch(it -> it.request.expectsResponse())
                && !memory.hasUnsent()) {
            hangUp.endOutput();
        }
        if (closing || expired || hangUp.isDue() || pauses > 0 || (memory.hasUnsent() && !channel.isWritable())) {
            return false;
        }
        if (waiting == null) {
            if (isThrottled()) {
                return false;
            }
            FrameReader.Frame frame = frames.next(memory::admit, inProgress.isEmpty());
            if (frame == null) {
                if (!frames.isWaitingForMemory()) {
                    channel.read();
                }
                return false;
            }
            timeouts.restartReading();
            shared.metrics.receivedBytes.inc(Integer.BYTES + frame.bytes().remaining());
            if (login.authentication().expectsBareToken()) {
                frame.release();
                login.authenticateBare(frame.bytes().array());
                return true;
            }
            waiting = parse(frame);
        }
        Exchange next = waiting;
        if (hangUp.hasEndedOutput() && next.request.expectsResponse()) {
            // The client repeats it on its next connection.
            next.frame.release();
            waiting = null;
            return true;
        }
        if (!mayStart(next.request) || login.pausesFor(next.request)) {
            return false;
        }
        next.startedNanos = shared.nanos();
        timeouts.restartReading();
        CompletableFuture<? extends ApiMessage> response = start(next);
        waiting = null;
        inProgress.add(next);
        if (next.request.key() == ApiKeys.PRODUCE) {
            // The client cannot prolong a write, so one producer may use all of the port's memory.
            next.frame.ofShare().release();
            writerId = next.request.clientId();
            writes.started(next.bytes);
        }
        if (response.isDone()) {
            var unused = response.whenComplete((message, failure) -> guarded(() -> finish(next, message, failure)));
        } else {
            var unused = response.whenCompleteAsync(
                    (message, failure) -> {
                        guarded(() -> finish(next, message, failure));
                        advance();
                    },
                    channel.eventLoop());
        }
        return true;
    }

    private boolean isThrottled() {
        Duration pause = writes.pause();
        if (!pause.isZero()) {
            pauseNow(pause);
        }
        return pauses > 0 || writes.isFull();
    }

    private Exchange parse(FrameReader.Frame frame) throws BadRequestException {
        try {
            Request request = Request.parse(frame.bytes(), shared.versions);
            ConnectionMemory.chargeObjects(request, frame);
            return new Exchange(request, frame);
        } catch (BadRequestException e) {
            frame.release();
            throw e;
        }
    }

    private boolean mayStart(Request request) {
        if (request.key() == ApiKeys.PRODUCE && !request.clientId().equals(writerId)) {
            // Another ID has another quota and call, so it could overtake earlier writes or shed their debt.
            return inProgress.isEmpty() && !isThrottled();
        }
        return inProgress.isEmpty()
                || (request.key() == ApiKeys.PRODUCE
                        && inProgress.getLast().request.key() == ApiKeys.PRODUCE
                        && inProgress.size() < MAX_IN_PROGRESS);
    }

    private CompletableFuture<? extends ApiMessage> start(Exchange exchange) {
        Request request = exchange.request;
        return switch (request.key()) {
            case API_VERSIONS -> refresh.greet(request.data(), apiVersions(request));
            case SASL_HANDSHAKE, SASL_AUTHENTICATE -> CompletableFuture.completedFuture(login.respond(request));
            default -> handle(exchange);
        };
    }

    private ApiMessage apiVersions(Request request) {
        ApiVersionsResponseData response = shared.versions.respond(request, shared.backend);
        if (response.errorCode() == Errors.NONE.code() && request.data() instanceof ApiVersionsRequestData data) {
            login.introduced(data);
        }
        return response;
    }

    private CompletableFuture<? extends ApiMessage> handle(Exchange exchange) {
        Request request = exchange.request;
        login.admit();
        if (!shared.backend.image().get().cluster().isLoaded()) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "this server is still starting");
        }
        RequestContext context = new RequestContext(shared.backend, this, request.version(), request.clientId());
        exchange.context = context;
        var handler = shared.handlers.find(request.key()).orElseThrow();
        return refresh.handle(context, request, () -> handler.handle(context, request.data()));
    }

    private void finish(Exchange exchange, @Nullable ApiMessage response, @Nullable Throwable failure) {
        Request request = exchange.request;
        exchange.frame.release();
        if (request.key() == ApiKeys.PRODUCE) {
            writes.finished(exchange.bytes);
        }
        exchange.done = true;
        exchange.response = response;
        if (closing) {
            exchange.releaseBuffers();
            return;
        }
        if (failure instanceof HangUp.Unanswered) {
            exchange.unanswered = true;
            return;
        }
        shared.metrics.answered(request.key(), response, shared.nanos() - exchange.startedNanos);
        if (failure == null) {
            return;
        }
        if (!KafkaErrors.isExpected(failure)) {
            LOG.error("A Kafka {} request failed", request.key().name, failure);
        }
        Errors error = KafkaErrors.of(failure);
        shared.metrics.failed(request.key(), error.code());
        if (request.expectsResponse()) {
            exchange.response = request.errorResponse(error, KafkaErrors.message(failure));
        } else {
            close(CloseReason.FAILED_REQUEST, "a write with acks=0 failed: " + KafkaErrors.message(failure));
        }
    }

    private void respond() {
        while (!closing && !inProgress.isEmpty() && inProgress.element().done) {
            Exchange exchange = inProgress.remove();
            if (exchange.request.expectsResponse() && !exchange.unanswered) {
                try {
                    ApiKeys key = exchange.request.key();
                    write(
                            Response.encode(exchange.request, Objects.requireNonNull(exchange.response)),
                            key == ApiKeys.FETCH || key == ApiKeys.SHARE_FETCH,
                            exchange::releaseBuffers);
                } catch (RuntimeException | OutOfMemoryError notWritten) {
                    exchange.releaseBuffers();
                    throw notWritten;
                }
            }
        }
    }

    /** @param fetched whether the size was limited by the budget for responses */
    private void write(List<ByteBuffer> bytes, boolean fetched, Runnable written) {
        if (!memory.hasUnsent()) {
            timeouts.restartWriting();
        }
        memory.write(bytes, fetched, () -> {
            written.run();
            timeouts.restartWriting();
            if (expired || hangUp.isDue()) {
                channel.eventLoop().execute(this::advance);
            }
        });
    }

    /** Enforces the timeouts, and ends a waiting request whose credentials are no longer valid. */
    private void check() {
        if (closing) {
            return;
        }
        login.check(shared.nanos(), !inProgress.isEmpty());
        if (memory.hasUnsent() && timeouts.hasWritingStalled()) {
            close(CloseReason.STALLED, "the client does not read its responses");
        } else if (pauses > 0 || frames.isWaitingForMemory()) {
            timeouts.restartReading();
        } else if (frames.isInFrame() && timeouts.hasReadingStalled()) {
            close(CloseReason.STALLED, "a request was not complete after " + Timeouts.STALL.toSeconds() + " seconds");
        } else if (inProgress.isEmpty() && timeouts.isIdle()) {
            close(CloseReason.EXPIRED, "it is idle");
        } else if (Optional.ofNullable(shared.settings.tls().get(listener))
                        .filter(tls -> timeouts.isOlderThan(tls.maxConnectionAge()))
                        .isPresent()
                && login.hasClientCertificate()) {
            expired = true;
            advance();
        }
    }

    @Override
    public void send(List<ByteBuffer> message) {
        write(message, false, () -> {});
    }

    @Override
    public void pauseUntil(CompletableFuture<?> future, Runnable step) {
        pauses++;
        var unused = future.whenCompleteAsync(
                (result, failure) -> {
                    pauses--;
                    if (!closing) {
                        guarded(step::run);
                        advance();
                    }
                },
                channel.eventLoop());
    }

    @Override
    public void stopServing() {
        closing = true;
    }

    @Override
    public long acceptedMicros() {
        return acceptedMicros;
    }

    @Override
    public long acceptedEra() {
        return acceptedEra;
    }

    @Override
    public boolean isClosing() {
        return closing;
    }

    @Override
    public CompletableFuture<Boolean> isKnownToWaitAfter(CompletableFuture<?> pause) {
        return readAhead.findsNoEnd(pause);
    }

    @Override
    public boolean isPaused() {
        return pauses > 0;
    }

    @Override
    public void close(CloseReason reason, String detail) {
        if (!closing) {
            closing = true;
            shared.closing(address.getHostAddress(), reason, detail);
            channel.flush();
            var unused = channel.close();
        }
    }

    private static void closeAttachment(Object attachment) {
        if (attachment instanceof AutoCloseable closeable) {
            try {
                closeable.close();
            } catch (Exception e) {
                LOG.error("The state of a Kafka connection could not be closed", e);
            }
        }
    }

    @Override
    public Caller caller() {
        return login.caller();
    }

    @Override
    public String software() {
        return login.userAgent();
    }

    @Override
    public String listener() {
        return listener;
    }

    @Override
    public Executor executor() {
        return channel.eventLoop();
    }

    @Override
    public <T> T attachment(Class<T> type, Supplier<T> create) {
        return type.cast(attachments.computeIfAbsent(type, key -> create.get()));
    }

    @Override
    public void pause(Duration time) {
        channel.eventLoop().execute(() -> pauseNow(time));
    }

    private void pauseNow(Duration time) {
        pauses++;
        memory.watch();
        var unused = channel.eventLoop()
                .schedule(
                        () -> {
                            pauses--;
                            advance();
                        },
                        time.toNanos(),
                        TimeUnit.NANOSECONDS);
    }

    @Override
    public void renew(String reason) {
        channel.eventLoop().execute(() -> close(CloseReason.EXPIRED, reason));
    }

    @Override
    public void close(String reason) {
        if (channel.eventLoop().inEventLoop()) {
            close(CloseReason.FAILED_REQUEST, reason);
        } else {
            channel.eventLoop().execute(() -> close(CloseReason.FAILED_REQUEST, reason));
        }
    }
}
