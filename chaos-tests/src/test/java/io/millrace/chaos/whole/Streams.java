package io.millrace.chaos.whole;

import io.millrace.client.MillraceClient;
import io.millrace.client.QueueSettings;
import io.millrace.client.StartPosition;
import io.millrace.testkit.cluster.Past;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The streams of the history. The servers encrypt all of them. */
final class Streams {
    /** A tiered topic, which transactions write. */
    static final String ORDERS = "orders";
    /** A compacted topic, which the same transactions write. */
    static final String BALANCES = "balances";
    /** A tiered stream, which Kinesis clients write. */
    static final String CLICKS = "clicks";
    /** A standalone queue, which SQS clients write. */
    static final String JOBS = "jobs.fifo";

    /** A compacted topic whose keys are deleted. {@link Deletions} writes and checks it. */
    static final String SESSIONS = "sessions";

    static final List<String> MOVED = List.of(ORDERS, BALANCES, CLICKS, SESSIONS);
    static final List<String> TOPICS = List.of(ORDERS, BALANCES);
    static final List<String> TIERED = List.of(ORDERS, CLICKS);
    static final List<String> ALL = List.of(ORDERS, BALANCES, CLICKS);

    private Streams() {}

    /** @param past gives the tiered streams a past, if it is present */
    static void create(MillraceClient client, Waits waits, Optional<Past> past) {
        Map<String, String> compacted =
                Map.of("cleanup.policy", "compact", "segment.ms", "5000", "min.cleanable.dirty.ratio", "0.1");
        past.ifPresentOrElse(
                aged -> aged.topic(ORDERS, 2),
                () -> waits.create(ORDERS, () -> client.topics().create(ORDERS, 2, Map.of())));
        waits.create(BALANCES, () -> client.topics().create(BALANCES, 2, compacted));
        Map<String, String> expiring = new HashMap<>(compacted);
        expiring.put("delete.retention.ms", "120000");
        waits.create(SESSIONS, () -> client.topics().create(SESSIONS, 1, expiring));
        past.ifPresentOrElse(
                aged -> aged.stream(CLICKS, 2),
                () -> waits.create(CLICKS, () -> client.admin().createStream(CLICKS, 2)));
        MOVED.forEach(stream -> client.admin().awaitActive(stream, Waits.LIMIT));
        QueueSettings ordered = QueueSettings.defaults()
                .withOrdered(true)
                .withMaxReceiveCount(0)
                .withVisibilityTimeout(Duration.ofSeconds(10));
        waits.create(JOBS, () -> client.queues().create(JOBS, ordered));
        for (String stream : TIERED) {
            waits.create(
                    queueOver(stream),
                    () -> client.queues()
                            .createOverStream(queueOver(stream), stream, StartPosition.trimHorizon(), ordered));
        }
    }

    static String queueOver(String stream) {
        return stream + "-queue";
    }
}
