package io.millrace.node.write;

import io.millrace.node.shard.TransactionId;

/**
 * A producer's statement that its blocks belong to its open transaction.
 *
 * @param mayAdd whether a block may begin the transaction and add its replica group to it
 */
public record TransactionClaim(String transactionalId, long producerId, int epoch, boolean mayAdd) {
    TransactionId numbered(long number) {
        return new TransactionId(number, producerId, epoch);
    }
}
