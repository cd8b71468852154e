package io.millrace.kafka.record;

import io.millrace.common.batch.RecordBatch;
import io.millrace.kafka.api.Handler;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.transaction.ProducerRequests;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;

/**
 * Gives each idempotent producer a random ID. A producer keeps its ID when a mirror is promoted, so it must differ from those of every
 * other cluster, and a shard remembers too few producers for 62 random bits to collide. The coordinator serves transactional producers.
 */
final class ProducerIdHandler implements Handler<InitProducerIdRequestData> {

    @Override
    public CompletableFuture<InitProducerIdResponseData> handle(
            RequestContext context, InitProducerIdRequestData request) {
        if ((request.producerId() == -1) != (request.producerEpoch() == -1)) {
            throw new InvalidRequestException("A producer ID and its epoch must be given together.");
        }
        if (request.transactionalId() != null) {
            return ProducerRequests.init(context, request);
        }
        long random =
                context.backend().environment().random("kafka-producer-ids").nextLong();
        return CompletableFuture.completedFuture(
                new InitProducerIdResponseData().setProducerId(RecordBatch.FIRST_RANDOM_PRODUCER_ID | (random >>> 2)));
    }
}
