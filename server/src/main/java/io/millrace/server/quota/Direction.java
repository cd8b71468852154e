package io.millrace.server.quota;

import io.millrace.proto.api.v1.ClientQuota;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.Quota;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The two rates of a quota. */
enum Direction {
    WRITE,
    READ;

    private static final Map<String, Direction> OF_METHODS = Map.ofEntries(
            Map.entry(StreamServiceGrpc.getPutRecordMethod().getFullMethodName(), WRITE),
            Map.entry(StreamServiceGrpc.getPutRecordsMethod().getFullMethodName(), WRITE),
            Map.entry(StreamServiceGrpc.getPutToDeliveryMethod().getFullMethodName(), WRITE),
            Map.entry(StreamServiceGrpc.getAppendBlocksMethod().getFullMethodName(), WRITE),
            Map.entry(PartitionServiceGrpc.getAppendBatchesMethod().getFullMethodName(), WRITE),
            Map.entry(QueueServiceGrpc.getSendMessagesMethod().getFullMethodName(), WRITE),
            Map.entry(StreamServiceGrpc.getGetRecordsMethod().getFullMethodName(), READ),
            Map.entry(StreamServiceGrpc.getSubscribeMethod().getFullMethodName(), READ),
            Map.entry(PartitionServiceGrpc.getFetchBatchesMethod().getFullMethodName(), READ),
            Map.entry(PartitionServiceGrpc.getShareRecordsMethod().getFullMethodName(), READ),
            Map.entry(QueueServiceGrpc.getReceiveMessagesMethod().getFullMethodName(), READ),
            Map.entry(QueueServiceGrpc.getPeekMessagesMethod().getFullMethodName(), READ));

    /** Returns the rate that a method's records count toward, or null if it carries none. */
    static @Nullable Direction of(String fullMethodName) {
        return OF_METHODS.get(fullMethodName);
    }

    /** Returns the quota's rate in bytes per second, or 0 if it has none. */
    long rateOf(Quota quota) {
        return this == WRITE ? quota.getWriteBytesPerSecond() : quota.getReadBytesPerSecond();
    }

    long rateOf(ClientQuota quota) {
        return this == WRITE ? quota.getWriteBytesPerSecond() : quota.getReadBytesPerSecond();
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
