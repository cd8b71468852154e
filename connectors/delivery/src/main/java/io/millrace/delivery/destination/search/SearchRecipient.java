package io.millrace.delivery.destination.search;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.Failure;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.Receipt;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointCaller;
import io.millrace.workers.http.EndpointCalls;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Indexes documents in a cluster, which reports the result for each of them. */
public record SearchRecipient(Endpoint endpoint, SearchIndex index) implements Recipient {

    private static final long MAX_BYTES = 100L << 20;
    private static final JsonMapper JSON = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    /**
     * Creates the recipient of a delivery.
     *
     * @param user an empty string if the access key is an API key
     * @param accessKey the user's password or an API key; an empty string if there is none
     */
    public static SearchRecipient of(String cluster, String user, String accessKey, boolean gzip, SearchIndex index) {
        return new SearchRecipient(
                new Endpoint(BulkCalls.url(cluster), credentials(user, accessKey), List.of(), gzip), index);
    }

    private static Map<String, String> credentials(String user, String accessKey) {
        if (user.isEmpty()) {
            return accessKey.isEmpty() ? Map.of() : Map.of("Authorization", "ApiKey " + accessKey);
        }
        byte[] pair = (user + ":" + accessKey).getBytes(StandardCharsets.UTF_8);
        return Map.of("Authorization", "Basic " + Base64.getEncoder().encodeToString(pair));
    }

    @Override
    public RecordFormat format() {
        return RecordFormat.DOCUMENT;
    }

    @Override
    public long maxBytes() {
        return MAX_BYTES;
    }

    @Override
    public Optional<JsonNode> options() {
        return Optional.of(JSON.<JsonNode>valueToTree(index));
    }

    @Override
    public boolean isAllOrNothing() {
        return false;
    }

    @Override
    public void check(EndpointCaller caller) {
        caller.check(endpoint.url());
        BulkCalls.check(caller, endpoint);
    }

    @Override
    public ObjectBytes encode(Batch batch, long nowMillis) {
        return BulkDocuments.bulk(batch.lines(), indexOf(batch), endpoint.gzip() ? Compression.GZIP : Compression.NONE);
    }

    @Override
    public Receipt send(EndpointCalls calls, Batch batch, ObjectBytes body, LongSupplier clock) {
        return BulkDocuments.sorted(
                batch.lines(),
                BulkCalls.index(calls, endpoint, body, batch.lines().lines()),
                indexOf(batch),
                batch.attempt(),
                clock.getAsLong());
    }

    @Override
    public ObjectBytes undelivered(Batch batch, Failure failure) {
        return BulkDocuments.failed(batch.lines(), indexOf(batch), failure);
    }

    /** A range that is sent again goes to its original index, where its documents replace themselves. */
    private static SearchIndex indexOf(Batch batch) {
        return JSON.convertValue(batch.options(), SearchIndex.class);
    }
}
