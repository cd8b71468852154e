package io.millrace.node.share;

import io.millrace.common.metadata.GroupConfigs;
import io.millrace.node.partition.PartitionException;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.sharestate.Acknowledgment;
import io.millrace.proto.api.v1.PartitionError;
import io.millrace.proto.api.v1.ShareAcknowledgment;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Checks and applies the acknowledgments of one partition. */
final class ShareAcknowledgments {
    private ShareAcknowledgments() {}

    /**
     * Returns a future that completes when the acknowledgments are stored.
     *
     * @throws PartitionException if they are rejected, in which case none has an effect
     */
    static CompletableFuture<Void> apply(
            LedShare share, GroupConfigs configs, String session, List<ShareAcknowledgment> messages, long nowMillis) {
        List<Acknowledgment> checked = new ArrayList<>(messages.size());
        long reached = 0;
        for (ShareAcknowledgment message : messages) {
            if (message.getFirstOffset() < reached
                    || message.getLastOffset() < message.getFirstOffset()
                    || message.getLastOffset() == Long.MAX_VALUE) {
                throw new PartitionException(
                        PartitionError.PARTITION_ERROR_INVALID_REQUEST,
                        "The offsets " + message.getFirstOffset() + " to " + message.getLastOffset()
                                + " are out of order. Acknowledge each offset once, in ascending order.");
            }
            reached = message.getLastOffset() + 1;
            checked.add(new Acknowledgment(new OffsetRange(message.getFirstOffset(), reached), type(message, configs)));
        }
        share.apply(window -> window.acknowledge(session, checked, nowMillis)).ifPresent(offset -> {
            throw new PartitionException(
                    PartitionError.PARTITION_ERROR_INVALID_RECORD_STATE,
                    "This consumer does not hold offset " + offset + " of " + share.partition()
                            + ". If its lock has timed out, renew it in time or raise share.record.lock.duration.ms.");
        });
        return share.whenStored();
    }

    private static Acknowledgment.Type type(ShareAcknowledgment message, GroupConfigs configs) {
        return switch (message.getType()) {
            case ACCEPT -> Acknowledgment.Type.ACCEPT;
            case RELEASE -> Acknowledgment.Type.RELEASE;
            case REJECT, GAP -> Acknowledgment.Type.REJECT;
            case RENEW -> {
                if (!configs.allowsRenewals()) {
                    throw new PartitionException(
                            PartitionError.PARTITION_ERROR_INVALID_RECORD_STATE,
                            "The group does not allow renewals. Set its share.renew.acknowledge.enable to true.");
                }
                yield Acknowledgment.Type.RENEW;
            }
            case UNRECOGNIZED ->
                throw new PartitionException(
                        PartitionError.PARTITION_ERROR_INVALID_REQUEST,
                        "The type of acknowledgment " + message.getTypeValue() + " is unknown.");
        };
    }
}
