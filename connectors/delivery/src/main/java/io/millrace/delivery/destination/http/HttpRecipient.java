package io.millrace.delivery.destination.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.Failure;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.Receipt;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.format.RequestRecords;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCaller;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
import io.millrace.workers.http.EndpointException.Kind;
import io.millrace.workers.http.EndpointRequest;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Posts records to an endpoint, which accepts all records of a request or none. */
public record HttpRecipient(Endpoint endpoint) implements Recipient {

    private static final String PREFIX = "X-Amz-Firehose-";
    private static final int DELIVERED = 200;
    private static final int MAX_RESPONSE_BYTES = 1 << 20;

    /** A body is shorter than the buffered lines plus 1 KiB. */
    private static final long MAX_BYTES = (64L << 20) - 1024;

    /** Shorter attributes are ordinary words, which error messages need. */
    private static final int MIN_SECRET_LENGTH = 8;

    /** Headers must be ASCII. */
    private static final JsonMapper JSON =
            JsonMapper.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

    /**
     * Creates the recipient of a delivery.
     *
     * @param accessKey an empty string if there is none
     * @param attributes sent with every request
     */
    public static HttpRecipient of(
            URI url, String arn, String accessKey, Map<String, String> attributes, boolean gzip) {
        Map<String, String> headers = new LinkedHashMap<>();
        headers.put(PREFIX + "Protocol-Version", "1.0");
        headers.put(PREFIX + "Source-Arn", arn);
        if (!accessKey.isEmpty()) {
            headers.put(PREFIX + "Access-Key", accessKey);
        }
        if (!attributes.isEmpty()) {
            try {
                headers.put(
                        PREFIX + "Common-Attributes", JSON.writeValueAsString(Map.of("commonAttributes", attributes)));
            } catch (JsonProcessingException e) {
                throw new IllegalStateException("texts are JSON", e);
            }
        }
        List<String> secrets = Stream.concat(
                        Stream.of(accessKey),
                        attributes.values().stream().filter(it -> it.length() >= MIN_SECRET_LENGTH))
                .toList();
        return new HttpRecipient(new Endpoint(url, headers, secrets, gzip));
    }

    @Override
    public RecordFormat format() {
        return RecordFormat.REQUEST;
    }

    @Override
    public long maxBytes() {
        return MAX_BYTES;
    }

    @Override
    public boolean isAllOrNothing() {
        return true;
    }

    @Override
    public void check(EndpointCaller caller) {
        caller.check(endpoint.url());
    }

    @Override
    public ObjectBytes encode(Batch batch, long nowMillis) {
        ObjectBytes body = new ObjectBytes();
        try (OutputStream out = (endpoint.gzip() ? Compression.GZIP : Compression.NONE).over(body, batch.id())) {
            out.write(ascii("{\"requestId\":\"" + batch.id() + "\",\"timestamp\":" + nowMillis + ",\"records\":["));
            byte[][] separator = {ascii("{\"data\":\""), ascii(",{\"data\":\"")};
            byte[] end = ascii("\"}");
            int[] count = {0};
            RequestRecords.each(batch.lines(), (origin, data) -> {
                out.write(separator[Math.min(1, count[0]++)]);
                out.write(ascii(data));
                out.write(end);
            });
            out.write(ascii("]}"));
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        return body;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    @Override
    public Receipt send(EndpointCalls calls, Batch batch, ObjectBytes body, LongSupplier clock) {
        EndpointRequest request = new EndpointRequest(
                Map.of(PREFIX + "Request-Id", batch.id()),
                "application/json",
                new EndpointRequest.Body(body.length(), body::open),
                MAX_RESPONSE_BYTES);
        problem(calls.call(endpoint, request), batch.id()).ifPresent(problem -> {
            throw problem;
        });
        return new Receipt(new ObjectBytes(), new ObjectBytes(), 0, "");
    }

    @Override
    public ObjectBytes undelivered(Batch batch, Failure failure) {
        return RequestRecords.failed(batch.lines(), failure);
    }

    /** Only a response with the request's own id counts. Any other may come from a proxy, or from a page that responds to everything. */
    private static Optional<EndpointException> problem(EndpointAnswer response, String requestId) {
        if (response.status() != DELIVERED) {
            return Optional.of(response.refusal());
        }
        if (!response.contentEncoding().isEmpty() && !response.contentEncoding().equalsIgnoreCase("identity")) {
            return wrong("has Content-Encoding " + response.contentEncoding() + "; it must have none");
        }
        String type = response.contentType().split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
        if (!type.equals("application/json")) {
            return wrong("has Content-Type '" + response.contentType() + "'; it must be application/json");
        }
        String answered = answeredId(response.body());
        return answered.equals(requestId)
                ? Optional.empty()
                : wrong("has "
                        + (answered.isEmpty()
                                ? "no requestId"
                                : "the requestId '" + EndpointAnswer.shown(answered) + "'")
                        + "; it must be that of the request, " + requestId);
    }

    private static Optional<EndpointException> wrong(String problem) {
        return Optional.of(
                new EndpointException(Kind.WRONG_ANSWER, "the endpoint's response with status 200 " + problem));
    }

    private static String answeredId(String body) {
        try {
            return Optional.<JsonNode>ofNullable(JSON.readTree(body))
                    .map(answer -> answer.path("requestId").asText(""))
                    .orElse("");
        } catch (IOException notJson) {
            return "";
        }
    }
}
