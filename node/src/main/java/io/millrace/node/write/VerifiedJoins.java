package io.millrace.node.write;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.node.shard.TransactionId;
import io.millrace.proto.api.v1.RequestOrder;
import io.millrace.proto.internal.v1.JoinTransactionRequest;
import io.millrace.proto.internal.v1.JoinTransactionResponse;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Finds the transactions of the batches that one connection sends in Kafka's older protocol (ADR 0094). There, a late batch of an
 * aborted transaction has the same epoch as those of the next one.
 *
 * <p>The coordinator is therefore asked whether the transaction has added the partition, and whether the batch may be older than
 * an abort. If it may, it is rejected with a retriable error. A producer that repeats it has got that response, so everything
 * that the connection carries from then on is newer than the abort. A copy that arrives before that response is no repetition:
 * KafkaJS sends a request that has timed out again on the same connection.
 *
 * <p>Thread-safe.
 */
final class VerifiedJoins {
    /** A connection usually has one producer. One that is dropped is told to repeat a batch once more. */
    private static final int MAX_PRODUCERS = 100;

    /** A producer that has more is told to repeat a batch once more. */
    private static final int MAX_CHALLENGED = 1_000;

    private final TransactionJoins joins;

    /** By producer ID. Guarded by this. */
    private final Map<Long, Producer> producers = new HashMap<>();

    /** What the connection has shown of one producer. */
    private static final class Producer {
        /** The batches that must be repeated. */
        final Map<Batch, Challenge> challenged = new HashMap<>();

        /** The shards for which the coordinator has accepted {@link #transaction}. */
        final Set<Long> shards = new HashSet<>();

        long transaction;
        long confirmedAbort;
    }

    /**
     * Where a request stands on its connection.
     *
     * @param order that of the connection's last transaction request; empty if the caller does not repeat batches on one connection
     * @param number counts the connection's requests
     * @param unanswered how many of the requests before it had no response yet when it arrived
     */
    record Place(Optional<RequestOrder> order, long number, int unanswered) {}

    /** Repeating a batch after the response to this request confirms this abort. */
    private record Challenge(long request, long abort) {}

    private record Batch(long shardUid, long sequence) {
        static Batch of(CheckedBatch batch) {
            return new Batch(batch.shard().uid(), batch.block().sequence());
        }
    }

    VerifiedJoins(TransactionJoins joins) {
        this.joins = joins;
    }

    /**
     * Returns the transaction of each batch, at once if the coordinator has already accepted their shards for the one that is open
     * in the group. A future fails with the reason for rejecting its batch.
     */
    List<CompletableFuture<TransactionId>> join(
            GroupId group, TransactionClaim claim, List<CheckedBatch> batches, Place place) {
        Optional<TransactionId> verified = arrived(claim, batches, place, joins.open(group, claim));
        if (verified.isPresent()) {
            return Collections.nCopies(batches.size(), CompletableFuture.completedFuture(verified.get()));
        }
        JoinTransactionRequest.Builder request = TransactionJoins.request(group, claim);
        batches.forEach(batch ->
                request.addPartitionsBuilder().setTopic(batch.stream().name()).setPartition(batch.partition()));
        place.order()
                .ifPresent(it -> request.getPositionBuilder()
                        .setConnectionMicros(it.getConnectionMicros())
                        .setSequence(it.getSequence()));
        CompletableFuture<JoinTransactionResponse> response = joins.ask(request.build());
        return IntStream.range(0, batches.size())
                .mapToObj(i -> response.thenApply(found -> accept(claim, batches.get(i), place, found, i)))
                .toList();
    }

    /** Notes repeated batches, and returns the open transaction if it needs no further check. */
    private synchronized Optional<TransactionId> arrived(
            TransactionClaim claim, List<CheckedBatch> batches, Place place, Optional<TransactionId> open) {
        Producer producer = producers.get(claim.producerId());
        if (producer == null) {
            return Optional.empty();
        }
        for (CheckedBatch batch : batches) {
            Challenge challenge = producer.challenged.get(Batch.of(batch));
            if (challenge != null && challenge.request() < place.number() - place.unanswered()) {
                producer.confirmedAbort = Math.max(producer.confirmedAbort, challenge.abort());
            }
        }
        producer.challenged.values().removeIf(challenge -> challenge.abort() <= producer.confirmedAbort);
        return open.filter(id -> id.number() == producer.transaction
                && batches.stream()
                        .allMatch(
                                batch -> producer.shards.contains(batch.shard().uid())));
    }

    private synchronized TransactionId accept(
            TransactionClaim claim, CheckedBatch batch, Place place, JoinTransactionResponse found, int index) {
        if (found.getNotAddedList().contains(index)) {
            throw new MillraceException(
                    ErrorCode.INVALID_TRANSACTION_STATE,
                    "The transactional ID '" + claim.transactionalId() + "' has not added partition "
                            + batch.partition() + " of " + batch.stream().name()
                            + " to its transaction. Add it before writing to it.");
        }
        if (producers.size() >= MAX_PRODUCERS && !producers.containsKey(claim.producerId())) {
            producers.clear();
        }
        Producer producer = producers.computeIfAbsent(claim.producerId(), id -> new Producer());
        if (found.getUnconfirmedAbort() > producer.confirmedAbort) {
            if (producer.challenged.size() >= MAX_CHALLENGED) {
                producer.challenged.clear();
            }
            producer.challenged.put(Batch.of(batch), new Challenge(place.number(), found.getUnconfirmedAbort()));
            throw new MillraceException(
                    ErrorCode.CONCURRENT_TRANSACTIONS,
                    "The producer has aborted a transaction, to which this batch may belong. Send it again.");
        }
        if (found.getNumber() != producer.transaction) {
            producer.transaction = found.getNumber();
            producer.shards.clear();
        }
        producer.shards.add(batch.shard().uid());
        return claim.numbered(producer.transaction);
    }
}
