package io.millrace.gateway.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.ExchangeType;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpHeadersBuilder;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.util.Exceptions;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.RoutingContext;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.Context;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.Environment;
import io.millrace.common.env.TimeSource;
import io.millrace.gateway.GatewayMemory;
import io.millrace.gateway.GatewaySettings;
import io.millrace.gateway.auth.Authenticator;
import io.millrace.gateway.model.OperationModel;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.SqsError;
import io.millrace.gateway.operation.StreamingOperation;
import io.millrace.gateway.wire.OutputWriter;
import io.millrace.proto.api.v1.Caller;
import io.millrace.web.BodyCollector;
import io.millrace.web.BodyCollector.OverloadedException;
import io.millrace.web.BodyCollector.TooLargeException;
import io.millrace.web.ConnectionLimit;
import io.millrace.web.HttpTransfers;
import io.millrace.web.TransferMemory.Hold;
import io.netty.util.AsciiString;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves every request: receives its body, makes a call of it, and gives the operation's answer. */
final class KinesisService implements HttpService {

    private static final Logger LOG = LoggerFactory.getLogger(KinesisService.class);
    private static final AsciiString REQUEST_ID = HttpHeaderNames.of("x-amzn-RequestId");
    private static final AsciiString EXTENDED_ID = HttpHeaderNames.of("x-amz-id-2");

    /** The operations whose responses can have megabytes. */
    private static final Set<String> READS =
            Set.of("GetRecords", "ReceiveMessage", "ReceiveQueueRecords", "ReceiveDeadLetterQueueRecords");

    private final GatewaySettings settings;
    private final Operations operations;
    private final CallReader reader;
    private final SqsCalls sqs;
    private final ConnectionLimit connections;
    private final ConnectionQuotas quotas;
    private final GatewayMemory memory;
    private final EventStreams streams;
    private final GatewayMetrics metrics;
    private final RequestIds ids;
    private final TimeSource time;

    KinesisService(
            GatewaySettings settings,
            Operations operations,
            ConnectionLimit connections,
            ConnectionQuotas quotas,
            GatewayMemory memory,
            EventStreams streams,
            GatewayMetrics metrics,
            Environment environment) {
        this.settings = settings;
        this.operations = operations;
        this.connections = connections;
        this.quotas = quotas;
        this.memory = memory;
        this.streams = streams;
        this.metrics = metrics;
        reader = new CallReader(
                operations, settings.authenticator(), settings.limits().maxRequestBytes());
        sqs = new SqsCalls(operations, settings.authenticator());
        ids = new RequestIds(environment.random("gateway"));
        time = environment.time();
    }

    /** Bodies come piece by piece, for each piece is paid for. Answers go whole, except those whose progress must be seen. */
    @Override
    public ExchangeType exchangeType(RoutingContext routing) {
        return mayBeLarge(routing.headers()) ? ExchangeType.BIDI_STREAMING : ExchangeType.REQUEST_STREAMING;
    }

    /** A form names its operation in the body, which has not arrived yet. */
    private boolean mayBeLarge(RequestHeaders headers) {
        return reader.operation(headers)
                .map(model -> model.event().isPresent() || READS.contains(model.name()))
                .orElse(true);
    }

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
        Exchange exchange = new Exchange(
                context,
                request.headers(),
                ids.requestId(),
                HttpTransfers.hold(memory.responses(), context),
                mayBeLarge(request.headers()),
                time.monotonicNanos(),
                Optional.empty());
        CompletableFuture<HttpResponse> response = BodyCollector.collect(
                        request,
                        context.eventLoop(),
                        HttpTransfers.hold(memory.requests(), context),
                        settings.limits().maxRequestBytes())
                .handle((body, failure) -> failure == null
                        ? answer(exchange.of(reader.operation(request.headers(), body)), body)
                        : CompletableFuture.completedFuture(notReceived(exchange, failure)))
                .thenCompose(Function.identity());
        return HttpResponse.of(response);
    }

    private CompletionStage<HttpResponse> answer(Exchange exchange, byte[] body) {
        RequestHeaders headers = exchange.headers();
        String origin = headers.get(HttpHeaderNames.ORIGIN);
        if (origin != null && !settings.origins().allows(origin)) {
            return CompletableFuture.completedFuture(respond(exchange, Answer.forbiddenOrigin(headers, origin)));
        }
        if (Preflight.isPreflight(headers)) {
            return CompletableFuture.completedFuture(respond(exchange, Answer.bare(200, GatewayMetrics.NO_ERROR)));
        }
        if (!memory.responses().admits(exchange.mayBeLarge())) {
            return CompletableFuture.completedFuture(respond(exchange, Answer.overloaded(headers)));
        }
        Optional<String> sqsTarget = sqs.target(headers, body);
        boolean isKnown = sqsTarget.isPresent() || reader.namesOperation(headers, body);
        Optional<Answer> missing = MissingServices.answer(headers, isKnown);
        if (missing.isPresent()) {
            return CompletableFuture.completedFuture(respond(exchange, missing.get()));
        }
        if (sqsTarget.isPresent()) {
            return answerSqs(exchange, sqsTarget.get(), body);
        }
        try {
            return call(
                    exchange,
                    reader.read(
                            headers, body, exchange.context().clientAddress().getHostAddress()));
        } catch (RefusedException refused) {
            HttpResponse response = respond(exchange, refused.answer());
            return CompletableFuture.completedFuture(
                    refused.pause().isZero()
                            ? response
                            : HttpResponse.delayed(
                                    response,
                                    refused.pause(),
                                    exchange.context().eventLoop()));
        }
    }

    private CompletionStage<HttpResponse> answerSqs(Exchange exchange, String target, byte[] body) {
        Call call;
        try {
            call = sqs.read(target, exchange.context(), exchange.headers(), body);
        } catch (AwsException refused) {
            HttpResponse response = sqsFailure(exchange, target, refused);
            return CompletableFuture.completedFuture(
                    refused.pause().isZero()
                            ? response
                            : HttpResponse.delayed(
                                    response,
                                    refused.pause(),
                                    exchange.context().eventLoop()));
        }
        connections.answering(exchange.context());
        RequestContext context = context(exchange, call);
        SqsError throttled = SqsError.THROTTLED;
        Optional<AwsException> rejection =
                quotas.rejection(exchange.context(), context.caller(), throttled.type(), throttled.httpStatus());
        if (rejection.isPresent()) {
            return CompletableFuture.completedFuture(sqsFailure(exchange, target, rejection.get()));
        }
        return handle(exchange, Objects.requireNonNull(operations.plain(call.model())), call, context)
                .thenApply(output -> respondSqs(
                        exchange, target, SqsCalls.success(call, output, exchange.requestId()), HttpHeaders.of()))
                .exceptionally(failure -> sqsFailure(exchange, target, kinesis(exchange, call, failure)));
    }

    private HttpResponse sqsFailure(Exchange exchange, String target, AwsException failure) {
        Answer answer = SqsCalls.failure(SqsCalls.format(exchange.headers()), failure, exchange.requestId());
        return respondSqs(exchange, target, answer, SqsCalls.failureHeaders(failure));
    }

    /** The query protocol names the operation in the body, so the headers cannot provide the label for metrics. */
    private HttpResponse respondSqs(Exchange exchange, String target, Answer answer, HttpHeaders more) {
        String operation = operations.model(target).map(GatewayMetrics::label).orElse(GatewayMetrics.NO_OPERATION);
        metrics.answered(operation, answer.error(), time.monotonicNanos() - exchange.startNanos());
        return send(
                exchange, answer, commonHeaders(exchange).toBuilder().add(more).build());
    }

    private CompletionStage<HttpResponse> call(Exchange exchange, Call call) {
        connections.answering(exchange.context());
        RequestContext context = context(exchange, call);
        Optional<AwsException> rejection =
                quotas.rejection(exchange.context(), context.caller(), "LimitExceededException", 400);
        if (rejection.isPresent()) {
            return CompletableFuture.completedFuture(respond(exchange, failed(exchange, call, rejection.get())));
        }
        StreamingOperation streaming = operations.streaming(call.model());
        if (streaming != null) {
            return CompletableFuture.completedFuture(stream(exchange, call, context, streaming));
        }
        Operation operation = operations.plain(call.model());
        if (operation == null) {
            throw new IllegalStateException("no operation for " + call.model().target());
        }
        return handle(exchange, operation, call, context)
                .handle((output, failure) -> respond(
                        exchange, failure == null ? success(exchange, call, output) : failed(exchange, call, failure)));
    }

    private RequestContext context(Exchange exchange, Call call) {
        String region = settings.followsRegion()
                ? SignedFor.of(exchange.headers()).map(SignedFor::region).orElse(settings.region())
                : settings.region();
        return new RequestContext(
                exchange.requestId(), settings.accountId(), region, settings.region(), caller(exchange, call));
    }

    /** Whose key it is, the server knows. */
    private static Caller caller(Exchange exchange, Call call) {
        Caller.Builder caller = Caller.newBuilder()
                .setPrincipal(Callers.ANONYMOUS.getPrincipal())
                .setSourceIp(exchange.context().clientAddress().getHostAddress())
                .setUserAgent(exchange.headers().get(HttpHeaderNames.USER_AGENT, ""))
                .setSecureTransport(exchange.context().sessionProtocol().isTls());
        if (!call.accessKeyId().equals(Authenticator.ANONYMOUS)) {
            caller.setAccessKeyId(call.accessKeyId()).setSessionToken(call.sessionToken());
        }
        return caller.build();
    }

    /** A long poll ends when its client disconnects, so that it does not hide messages that nobody will get. */
    private static CompletionStage<ObjectNode> handle(
            Exchange exchange, Operation operation, Call call, RequestContext context) {
        if (!call.model().input().members().containsKey("WaitTimeSeconds")) {
            return handle(operation, call, context);
        }
        Context.CancellableContext poll = Context.ROOT.withCancellation();
        var unused = exchange.context().log().whenComplete().thenRun(poll::close);
        Context previous = poll.attach();
        try {
            return handle(operation, call, context);
        } finally {
            poll.detach(previous);
        }
    }

    private static CompletionStage<ObjectNode> handle(Operation operation, Call call, RequestContext context) {
        try {
            return operation.handle(call.input(), context);
        } catch (RuntimeException failure) {
            return CompletableFuture.failedFuture(failure);
        }
    }

    private HttpResponse stream(Exchange exchange, Call call, RequestContext context, StreamingOperation operation) {
        exchange.context()
                .setRequestTimeout(TimeoutMode.SET_FROM_START, settings.limits().streamTimeout());
        HttpResponseWriter writer = HttpResponse.streaming();
        EventStream stream = streams.open(writer, commonHeaders(exchange), call, exchange.unsent());
        var unused = writer.whenComplete().handle((done, failure) -> {
            streams.ended(stream, failure);
            count(exchange, stream.error());
            return null;
        });
        try {
            operation.open(call.input(), context, stream);
        } catch (RuntimeException failure) {
            stream.fail(kinesis(exchange, call, failure));
        }
        return HttpTransfers.watched(writer, exchange.unsent());
    }

    private Answer success(Exchange exchange, Call call, ObjectNode output) {
        OperationModel model = call.model();
        if (model.output().members().isEmpty()) {
            return Answer.empty(call.format(), model.name());
        }
        try {
            ChunkedBody body = new ChunkedBody();
            OutputWriter.write(call.format(), output, model.output(), body);
            return Answer.success(call.format(), body.finish());
        } catch (RuntimeException failure) {
            return failed(exchange, call, failure);
        }
    }

    private static Answer failed(Exchange exchange, Call call, Throwable failure) {
        return Answer.failure(call.format(), kinesis(exchange, call, failure));
    }

    /** What the caller is told; a failure that nobody named is logged and told as InternalFailure. */
    private static AwsException kinesis(Exchange exchange, Call call, Throwable failure) {
        Throwable cause = Exceptions.peel(failure);
        if (cause instanceof AwsException named) {
            return named;
        }
        LOG.error("{} failed, request {}", call.model().target(), exchange.requestId(), cause);
        return new AwsException("InternalFailure", 500, "");
    }

    private HttpResponse notReceived(Exchange exchange, Throwable failure) {
        Throwable cause = Exceptions.peel(failure);
        RequestHeaders headers = exchange.headers();
        if (cause instanceof TooLargeException) {
            Answer tooLarge = Answer.tooLarge(headers, settings.limits().maxRequestBytes());
            return respond(
                    exchange,
                    MissingServices.answer(headers, reader.operation(headers).isPresent())
                            .orElse(tooLarge));
        }
        if (cause instanceof OverloadedException) {
            return respond(exchange, Answer.overloaded(headers));
        }
        // The client went away or took too long; whatever is said may not reach it.
        return respond(exchange, Answer.timedOut(headers, 408));
    }

    private HttpResponse respond(Exchange exchange, Answer answer) {
        count(exchange, answer.error());
        return send(exchange, LambdaRoutes.adapt(exchange.headers(), answer), commonHeaders(exchange));
    }

    private HttpResponse send(Exchange exchange, Answer answer, HttpHeaders common) {
        exchange.unsent().add(answer.body().length());
        return exchange.mayBeLarge()
                ? HttpTransfers.response(answer.head(common), answer.body(), exchange.unsent())
                : answer.toResponse(common);
    }

    private void count(Exchange exchange, String error) {
        String operation = exchange.operation()
                .or(() -> reader.operation(exchange.headers()))
                .map(GatewayMetrics::label)
                .orElse(GatewayMetrics.NO_OPERATION);
        metrics.answered(operation, error, time.monotonicNanos() - exchange.startNanos());
    }

    private HttpHeaders commonHeaders(Exchange exchange) {
        HttpHeadersBuilder headers = HttpHeaders.builder();
        headers.add(REQUEST_ID, exchange.requestId());
        if (!Preflight.isPreflight(exchange.headers())) {
            headers.add(EXTENDED_ID, ids.extendedId());
        }
        Preflight.addHeaders(exchange.headers(), settings.origins(), headers);
        return headers.build();
    }

    /** One request and what belongs to it until it is answered. */
    private record Exchange(
            ServiceRequestContext context,
            RequestHeaders headers,
            String requestId,
            Hold unsent,
            boolean mayBeLarge,
            long startNanos,
            Optional<OperationModel> operation) {
        /** Returns the same exchange once its body has shown the operation. */
        Exchange of(Optional<OperationModel> named) {
            return new Exchange(context, headers, requestId, unsent, mayBeLarge, startNanos, named);
        }
    }
}
