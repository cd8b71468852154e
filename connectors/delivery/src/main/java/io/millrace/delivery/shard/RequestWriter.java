package io.millrace.delivery.shard;

import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.format.Failure;
import io.millrace.delivery.format.Losses;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.Receipt;
import io.millrace.delivery.format.RetryCommit;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
import io.millrace.workers.http.EndpointException.Kind;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends the records of ranges to a recipient until it accepts them or the retry duration is over. Thread-safe. */
final class RequestWriter {

    private static final Logger LOG = LoggerFactory.getLogger(RequestWriter.class);

    /** The endpoint has to be asked again. */
    static final class TryAgainException extends RuntimeException {

        private static final long serialVersionUID = 1;

        private final Duration pause;

        TryAgainException(EndpointException cause, Duration pause) {
            super(cause.getMessage(), cause);
            this.pause = pause;
        }

        /** How long to wait first. */
        Duration pause() {
            return pause;
        }
    }

    private final String delivery;
    private final Recipient recipient;
    private final Duration retryDuration;
    private final EndpointCalls calls;
    private final DeliveryMemory memory;
    private final Environment environment;
    private final RandomSource random;
    private final DeliveryMetrics.Series series;
    private final Losses losses;

    RequestWriter(
            String delivery,
            Recipient recipient,
            Duration retryDuration,
            EndpointCalls calls,
            DeliveryMemory memory,
            Environment environment,
            DeliveryMetrics.Series series,
            Losses losses) {
        this.losses = losses;
        this.delivery = delivery;
        this.recipient = recipient;
        this.retryDuration = retryDuration;
        this.calls = calls;
        this.memory = memory;
        this.environment = environment;
        this.random = environment.random("delivery-requests");
        this.series = series;
    }

    /**
     * Makes the request once. Afterwards the range has what the bucket must get: nothing, or what the endpoint never takes.
     *
     * @param sentSince see {@link Recipient.Batch#sentSince}
     * @param noteRetry is given {@link Receipt#retry}
     * @throws TryAgainException when it has to be made again
     */
    void write(
            Range range,
            String requestId,
            OptionalLong sentSince,
            Recipient.Source source,
            Consumer<RetryCommit> noteRetry) {
        Recipient.Batch batch = new Recipient.Batch(
                requestId,
                Objects.requireNonNullElse(range.plan().options(), MissingNode.getInstance()),
                range.records(),
                range.attempts().made() + 1,
                sentSince,
                source);
        ObjectBytes body = recipient.encode(batch, environment.time().wallMillis());
        long allocated = body == batch.lines() ? 0 : body.allocated();
        memory.resize(0, allocated);
        try {
            Receipt receipt = recipient.send(calls, batch, body, environment.time()::wallMillis);
            series.object(body.length());
            receipt.losses().forEach(losses::add);
            receipt.retry().ifPresent(noteRetry);
            range.taken(receipt);
            if (receipt.left().length() > 0) {
                throw new EndpointException(Kind.REFUSED, receipt.problem());
            }
            range.answered();
        } catch (EndpointException e) {
            failed(range, e, batch);
        } finally {
            memory.resize(allocated, 0);
        }
    }

    private void failed(Range range, EndpointException e, Recipient.Batch batch) {
        Optional<Duration> pause = range.attempts().failed(e, retryDuration, random);
        if (pause.isPresent()) {
            throw new TryAgainException(e, pause.get());
        }
        ObjectBytes failed = recipient.undelivered(
                new Recipient.Batch(
                        batch.id(),
                        batch.options(),
                        range.records(),
                        batch.attempt(),
                        batch.sentSince(),
                        batch.source()),
                new Failure(
                        range.attempts().made(),
                        errorCode(e.kind()),
                        String.valueOf(e.getMessage()),
                        environment.time().wallMillis()));
        LOG.warn(
                "Delivery {} is writing {} records to its bucket because the endpoint did not accept them: {}",
                delivery,
                failed.lines(),
                e.getMessage());
        range.taken(new Receipt(new ObjectBytes(), failed, failed.lines(), ""));
        range.answered();
    }

    /** Returns the code of Amazon Data Firehose ("Troubleshooting HTTP Endpoints"). */
    private static String errorCode(Kind kind) {
        return switch (kind) {
            case REFUSED, TOO_LARGE, INVALID -> "HttpEndpoint.DestinationException";
            case WRONG_ANSWER -> "HttpEndpoint.InvalidResponseFromDestination";
            case TIMEOUT -> "HttpEndpoint.RequestTimeout";
            case NO_ANSWER -> "HttpEndpoint.ConnectionFailed";
        };
    }
}
