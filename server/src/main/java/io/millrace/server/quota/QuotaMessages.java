package io.millrace.server.quota;

import com.google.protobuf.Message;
import io.millrace.proto.api.v1.AppendBatchesResponse;
import io.millrace.proto.api.v1.FetchBatchesRequest;
import io.millrace.proto.api.v1.FetchBatchesResponse;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.PartitionBatches;
import io.millrace.proto.api.v1.ShareRecordsRequest;
import io.millrace.proto.api.v1.ShareRecordsResponse;
import java.time.Duration;

/** The changes that a quota makes to requests and responses. Other types of messages are returned as they are. */
final class QuotaMessages {

    /** Reads return about this much at most, so a higher rate changes no request. */
    private static final int LARGEST_READ_BYTES = 10 << 20;

    private QuotaMessages() {}

    /** Limits a read to one second's worth of the rate, so that a reader gets steady responses and short waits. */
    // The result has the type of the argument.
    @SuppressWarnings("unchecked")
    static <Q> Q limited(Q request, long rate) {
        if (rate >= LARGEST_READ_BYTES) {
            return request;
        }
        int limit = (int) rate;
        if (request instanceof FetchBatchesRequest fetch) {
            return (Q) fetch.toBuilder()
                    .setMaxBytes(Math.min(fetch.getMaxBytes(), limit))
                    .setMinBytes(Math.min(fetch.getMinBytes(), limit))
                    .build();
        }
        if (request instanceof ShareRecordsRequest share) {
            return (Q) share.toBuilder()
                    .setMaxBytes(Math.min(share.getMaxBytes(), limit))
                    .setMinBytes(Math.min(share.getMinBytes(), limit))
                    .build();
        }
        if (request instanceof GetRecordsRequest poll && (poll.getMaxBytes() == 0 || poll.getMaxBytes() > limit)) {
            return (Q) poll.toBuilder().setMaxBytes(limit).build();
        }
        return request;
    }

    /** Returns the bytes of a response, including the batches that it has left in a lent buffer. */
    static long size(Message response) {
        long buffered = response instanceof FetchBatchesResponse fetched
                ? fetched.getResultsList().stream()
                        .mapToLong(PartitionBatches::getBufferedBytes)
                        .sum()
                : 0;
        return response.getSerializedSize() + buffered;
    }

    /** Tells a Kafka client to pause, unless the limit of a shard already asks for longer. */
    // The result has the type of the argument.
    @SuppressWarnings("unchecked")
    static <A> A throttled(A response, Duration pause) {
        int millis = (int) pause.toMillis();
        if (response instanceof AppendBatchesResponse appended && appended.getThrottleMillis() < millis) {
            return (A) appended.toBuilder().setThrottleMillis(millis).build();
        }
        if (response instanceof FetchBatchesResponse fetched && fetched.getThrottleMillis() < millis) {
            return (A) fetched.toBuilder().setThrottleMillis(millis).build();
        }
        if (response instanceof ShareRecordsResponse shared) {
            return (A) shared.toBuilder().setThrottleMillis(millis).build();
        }
        return response;
    }
}
