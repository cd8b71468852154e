package io.millrace.cli.kinesis;

import io.millrace.testkit.Await;
import java.time.Duration;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.StreamStatus;
import software.amazon.awssdk.services.kinesis.waiters.KinesisWaiter;

/** Creates streams and waits for them with the AWS SDK. */
final class KinesisStreams {
    private KinesisStreams() {}

    /** Creates a stream and waits until it is there. */
    static void create(KinesisClient kinesis, String stream, int shards) {
        kinesis.createStream(r -> r.streamName(stream).shardCount(shards));
        awaitCreated(kinesis, stream);
    }

    /** By the SDK's own waiter, which would look every ten seconds only. */
    static void awaitCreated(KinesisClient kinesis, String stream) {
        try (KinesisWaiter waiter = waiter(kinesis)) {
            waiter.waitUntilStreamExists(r -> r.streamName(stream));
        }
    }

    static void awaitGone(KinesisClient kinesis, String stream) {
        try (KinesisWaiter waiter = waiter(kinesis)) {
            waiter.waitUntilStreamNotExists(r -> r.streamName(stream));
        }
    }

    private static KinesisWaiter waiter(KinesisClient kinesis) {
        return KinesisWaiter.builder()
                .client(kinesis)
                .overrideConfiguration(c -> c.maxAttempts(1000)
                        .backoffStrategyV2(BackoffStrategy.fixedDelayWithoutJitter(Duration.ofMillis(20))))
                .build();
    }

    static void awaitActive(KinesisClient kinesis, String stream) {
        Await.until(
                stream + " ACTIVE",
                () -> kinesis.describeStreamSummary(r -> r.streamName(stream))
                                .streamDescriptionSummary()
                                .streamStatus()
                        == StreamStatus.ACTIVE);
    }
}
