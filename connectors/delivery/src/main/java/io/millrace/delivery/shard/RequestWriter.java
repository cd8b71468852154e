package io.millrace.delivery.shard;

import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.delivery.format.Failure;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.Receipt;
import io.millrace.delivery.http.Endpoint;
import io.millrace.delivery.http.EndpointCalls;
import io.millrace.delivery.http.EndpointException;
import io.millrace.delivery.http.EndpointException.Kind;
import io.millrace.delivery.metrics.DeliveryMetrics;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Posts the records of ranges to an endpoint, until it has them or its delivery's patience is over. Any thread. */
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
    private final Endpoint endpoint;
    private final EndpointCalls calls;
    private final DeliveryMemory memory;
    private final Environment environment;
    private final RandomSource random;
    private final DeliveryMetrics.Series series;

    RequestWriter(
            String delivery,
            Endpoint endpoint,
            EndpointCalls calls,
            DeliveryMemory memory,
            Environment environment,
            DeliveryMetrics.Series series) {
        this.delivery = delivery;
        this.endpoint = endpoint;
        this.calls = calls;
        this.memory = memory;
        this.environment = environment;
        this.random = environment.random("delivery-requests");
        this.series = series;
    }

    /**
     * Makes the request once. Afterwards the range has what the bucket must get: nothing, or what the endpoint never takes.
     *
     * @throws TryAgainException when it has to be made again
     */
    void write(Range range, String requestId) {
        Recipient recipient = Recipient.of(range.plan(), requestId, endpoint, calls);
        ObjectBytes body = recipient.body(range.records(), environment.time().wallMillis());
        long allocated = body.allocated();
        memory.resize(0, allocated);
        try {
            Receipt receipt =
                    recipient.give(range.records(), body, range.attempts().made() + 1, environment.time()::wallMillis);
            series.object(body.length());
            range.taken(receipt);
            if (receipt.left().length() > 0) {
                throw new EndpointException(
                        Kind.REFUSED,
                        receipt.left().lines() + " documents are not indexed yet; the first has status "
                                + receipt.problem());
            }
            range.answered();
        } catch (EndpointException e) {
            failed(range, recipient, e);
        } finally {
            memory.resize(allocated, 0);
        }
    }

    private void failed(Range range, Recipient recipient, EndpointException e) {
        Duration timeout = e.kind().canChange() ? endpoint.timeout() : Duration.ZERO;
        Optional<Duration> pause = range.attempts().failed(timeout, random);
        if (pause.isPresent()) {
            throw new TryAgainException(e, pause.get());
        }
        LOG.warn(
                "Delivery {} puts {} records into its bucket, for the endpoint has not taken them: {}",
                delivery,
                range.records().lines(),
                e.getMessage());
        ObjectBytes failed = recipient.undelivered(
                range.records(),
                new Failure(
                        range.attempts().made(),
                        e.kind().code(),
                        String.valueOf(e.getMessage()),
                        environment.time().wallMillis()));
        range.taken(new Receipt(new ObjectBytes(), failed, range.records().lines(), ""));
        range.answered();
    }
}
