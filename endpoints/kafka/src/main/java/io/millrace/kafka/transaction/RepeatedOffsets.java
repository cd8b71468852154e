package io.millrace.kafka.transaction;

import io.millrace.proto.api.v1.CommitOffsetsInTransactionRequestOrBuilder;
import io.millrace.proto.api.v1.TransactionResponse;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The aborts that one connection has confirmed for its offset commits (ADR 0094). It confirms one by repeating the offsets that
 * the coordinator has rejected because of it, which shows that its requests are newer than that abort. Thread-safe.
 */
final class RepeatedOffsets {
    /** A connection usually has one producer. One that is dropped is told to repeat its offsets once more. */
    private static final int MAX_IDS = 100;

    private final Map<String, Confirmation> byTransactionalId = new HashMap<>();

    /** @param challenged the abort that is confirmed when the offsets with this hash code come again */
    private record Confirmation(long confirmed, long challenged, int offsetsHash) {}

    /** Returns the last abort that the connection has confirmed, perhaps with this request, or 0. */
    synchronized long arrived(CommitOffsetsInTransactionRequestOrBuilder request) {
        Confirmation known = byTransactionalId.computeIfPresent(
                request.getProducer().getTransactionalId(),
                (id, last) -> last.challenged() > 0 && last.offsetsHash() == hash(request)
                        ? new Confirmation(last.challenged(), 0, 0)
                        : last);
        return known == null ? 0 : known.confirmed();
    }

    /** Notes whether a request must be repeated, and returns its response. */
    synchronized TransactionResponse answered(
            CommitOffsetsInTransactionRequestOrBuilder request, TransactionResponse response) {
        if (response.getUnconfirmedAbort() > 0) {
            if (byTransactionalId.size() >= MAX_IDS) {
                byTransactionalId.clear();
            }
            byTransactionalId.put(
                    request.getProducer().getTransactionalId(),
                    new Confirmation(0, response.getUnconfirmedAbort(), hash(request)));
        }
        return response;
    }

    private static int hash(CommitOffsetsInTransactionRequestOrBuilder request) {
        return Set.copyOf(request.getOffsetsList()).hashCode();
    }
}
