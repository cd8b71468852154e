package io.millrace.delivery.shard;

import io.millrace.delivery.format.DocumentLines;
import io.millrace.delivery.format.Failure;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.Receipt;
import io.millrace.delivery.format.RequestRecords;
import io.millrace.delivery.http.BulkCalls;
import io.millrace.delivery.http.Endpoint;
import io.millrace.delivery.http.EndpointCalls;
import io.millrace.delivery.http.EndpointException;
import io.millrace.delivery.name.SearchIndex;
import java.util.function.LongSupplier;

/** How an endpoint is given records. They are lines, one each. Any thread. */
interface Recipient {

    /** The body of a request with these records, which stay as they are. */
    ObjectBytes body(ObjectBytes records, long nowMillis);

    /**
     * Makes a request, once.
     *
     * @param attempt its number, from 1
     * @param clock milliseconds since the epoch
     * @throws EndpointException when nothing is known to be taken
     */
    Receipt give(ObjectBytes records, ObjectBytes body, int attempt, LongSupplier clock);

    /** Lines for the bucket, of records that nobody has taken. */
    ObjectBytes undelivered(ObjectBytes records, Failure failure);

    /** For the records of a range. */
    static Recipient of(RangePlan plan, String requestId, Endpoint endpoint, EndpointCalls calls) {
        SearchIndex index = plan.index();
        return index == null ? new OfRecords(requestId, endpoint, calls) : new OfDocuments(index, endpoint, calls);
    }

    /** An endpoint that takes all records of a request or none. */
    record OfRecords(String requestId, Endpoint endpoint, EndpointCalls calls) implements Recipient {

        @Override
        public ObjectBytes body(ObjectBytes records, long nowMillis) {
            return RequestRecords.body(records, requestId, nowMillis, endpoint.compression());
        }

        @Override
        public Receipt give(ObjectBytes records, ObjectBytes body, int attempt, LongSupplier clock) {
            calls.post(endpoint, requestId, body);
            return new Receipt(new ObjectBytes(), new ObjectBytes(), 0, "");
        }

        @Override
        public ObjectBytes undelivered(ObjectBytes records, Failure failure) {
            return RequestRecords.failed(records, failure);
        }
    }

    /** A cluster that answers for each document. */
    record OfDocuments(SearchIndex index, Endpoint endpoint, EndpointCalls calls) implements Recipient {

        @Override
        public ObjectBytes body(ObjectBytes records, long nowMillis) {
            return DocumentLines.bulk(records, index, endpoint.compression());
        }

        @Override
        public Receipt give(ObjectBytes records, ObjectBytes body, int attempt, LongSupplier clock) {
            return DocumentLines.sorted(
                    records,
                    BulkCalls.index(calls, endpoint, body, records.lines()),
                    index,
                    attempt,
                    clock.getAsLong());
        }

        @Override
        public ObjectBytes undelivered(ObjectBytes records, Failure failure) {
            return DocumentLines.failed(records, index, failure);
        }
    }
}
