package io.millrace.node.api;

import com.google.protobuf.ByteString;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.proto.api.v1.PutRecordsEntry;
import io.millrace.proto.api.v1.PutRecordsRequest;
import io.millrace.proto.api.v1.PutToDeliveryRequest;
import io.millrace.proto.storage.v1.DefinitionState;

/**
 * Makes puts into a delivery puts into its own stream. Records have no keys, and a shard's records are an object: so they all go to one shard
 * until it has got a good part of what it takes in a second, then to another. Few records make one object, many are spread evenly. Thread-safe.
 */
final class DeliveryPuts {

    /** A quarter of what a shard takes in a second. */
    private static final int BYTES_IN_A_ROW = 256 << 10;

    private static final int RECORDS_IN_A_ROW = 250;

    /** A stored record has one. */
    private static final String KEY = "-";

    /** The key space divided by the golden ratio: such steps visit any number of shards evenly, which random keys do not in a short burst. */
    private static final long STEP = 0x9E3779B97F4A7C15L;

    private final ClusterView view;
    // Guarded by this.
    private long place;
    private String hashKey = "";
    private long bytes = BYTES_IN_A_ROW;
    private int records;

    DeliveryPuts(ClusterView view, RandomSource random) {
        this.view = view;
        place = random.nextLong();
    }

    /** The same records for the delivery's stream. */
    PutRecordsRequest read(PutToDeliveryRequest request) {
        if (!request.getBatch() && request.getDataCount() != 1) {
            throw Refusals.invalid(
                    "A put without batch must have exactly one record, not " + request.getDataCount() + ".");
        }
        PutRecordsRequest.Builder puts =
                PutRecordsRequest.newBuilder().setStreamName(stream(request.getDeliveryName()));
        for (ByteString data : request.getDataList()) {
            puts.addRecords(PutRecordsEntry.newBuilder()
                    .setPartitionKey(KEY)
                    .setExplicitHashKey(next(data.size()))
                    .setData(data));
        }
        return puts.build();
    }

    private String stream(String delivery) {
        MetadataImage image = view.image();
        DefinitionState found = image.definitions()
                .find(Deliveries.KIND, delivery)
                .filter(Deliveries::isDeliveryStream)
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.RESOURCE_NOT_FOUND,
                        "Firehose " + delivery + " under account " + Refusals.ACCOUNT + " not found."));
        if (!found.getOwnsStream()) {
            throw Refusals.invalid("This operation is not permitted on KinesisStreamAsSource delivery stream type: put"
                    + " the records into stream " + found.getStreamName() + ".");
        }
        Deliveries.checkAcceptsRecords(image, found.getStreamName());
        boolean opens = image.stream(found.getStreamName())
                .map(StreamInfo::status)
                .filter(StreamStatus.CREATING::equals)
                .isPresent();
        if (opens) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE, "Firehose " + delivery + " is still being created; try again.");
        }
        return found.getStreamName();
    }

    private synchronized String next(int size) {
        if (bytes >= BYTES_IN_A_ROW || records >= RECORDS_IN_A_ROW) {
            place += STEP;
            hashKey = new HashKey(place, 0).toString();
            bytes = 0;
            records = 0;
        }
        bytes += size;
        records++;
        return hashKey;
    }
}
