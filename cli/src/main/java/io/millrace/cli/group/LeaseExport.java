package io.millrace.cli.group;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.SequenceNumber;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.zip.GZIPInputStream;

/**
 * An export of a lease table: what {@code aws dynamodb scan} prints, or the lines of DynamoDB's own export to S3, in gzip or not. Attributes
 * get the types that {@link io.millrace.client.GroupAdmin#importLeases} takes.
 */
public final class LeaseExport {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int GZIP = 0x1f8b;

    /** Items that say which workers run, and who leads them. */
    private static final Set<String> OF_WORKERS = Set.of("LEADER", "WORKER_METRIC_STATS");

    private static final Set<String> HOLDERS = Set.of("leaseOwner", "checkpointOwner");

    private LeaseExport() {}

    /**
     * Reads it, without what it says of workers: they have stopped, and new ones would wait for minutes until they count as dead.
     *
     * @param name of the file, for refusals
     */
    public static List<Map<String, Object>> read(String name, InputStream file) throws IOException {
        List<Map<String, Object>> items = new ArrayList<>();
        try (MappingIterator<JsonNode> documents =
                JSON.readerFor(JsonNode.class).readValues(plain(file))) {
            while (documents.hasNextValue()) {
                JsonNode document = documents.nextValue();
                if (document.has("Items")) {
                    document.get("Items").forEach(item -> items.add(item(name, item)));
                } else if (document.has("Item")) {
                    items.add(item(name, document.get("Item")));
                } else {
                    throw refused(
                            name,
                            "it has neither Items, as `aws dynamodb scan` prints them, nor an Item in each line,"
                                    + " as DynamoDB exports them to S3");
                }
            }
        } catch (JsonProcessingException e) {
            throw refused(
                    name,
                    "it is not JSON (line "
                            + (e.getLocation() == null ? 1 : e.getLocation().getLineNr()) + ")");
        }
        if (items.isEmpty()) {
            throw refused(name, "it has no items");
        }
        requireOurs(name, items);
        items.removeIf(item -> OF_WORKERS.contains(String.valueOf(item.get("entityType"))));
        items.forEach(item -> item.keySet().removeAll(HOLDERS));
        return items;
    }

    private static InputStream plain(InputStream file) throws IOException {
        BufferedInputStream in = new BufferedInputStream(file);
        in.mark(2);
        int magic = (in.read() << 8) | in.read();
        in.reset();
        return magic == GZIP ? new GZIPInputStream(in) : in;
    }

    private static Map<String, Object> item(String name, JsonNode node) {
        Map<String, Object> item = map(name, node);
        if (!(item.get("leaseKey") instanceof String)) {
            throw refused(name, "an item has no leaseKey, so it is not a Kinesis Client Library lease table");
        }
        return item;
    }

    /** Words such as TRIM_HORIZON mean the same everywhere; numbers are places in the streams of one service. */
    private static void requireOurs(String name, List<Map<String, Object>> items) {
        List<String> foreign = items.stream()
                .map(item -> String.valueOf(item.get("checkpoint")))
                .filter(checkpoint -> checkpoint.matches("\\d+") && !isOurs(checkpoint))
                .toList();
        if (!foreign.isEmpty()) {
            String oldest = foreign.stream()
                    .flatMap(checkpoint -> arrival(checkpoint).stream())
                    .min(Comparator.naturalOrder())
                    .map(time -> ", the oldest at " + time)
                    .orElse("");
            throw refused(
                    name,
                    Human.count(foreign.size(), "checkpoint") + " in it "
                            + (foreign.size() == 1 ? "refers to a position" : "refer to positions")
                            + " in a stream of another service" + oldest
                            + ". Let the application read that stream to its end there; or, if this cluster has"
                            + " a copy of the"
                            + " stream, start the application here with AT_TIMESTAMP and that time, without an import");
        }
    }

    private static boolean isOurs(String checkpoint) {
        try {
            var unused = SequenceNumber.parse(checkpoint);
            return true;
        } catch (MillraceException foreign) {
            return false;
        }
    }

    /** When the record arrived at Amazon's service: digits 30 to 38 of the 47 that its numbers have in hex. */
    private static Optional<Instant> arrival(String checkpoint) {
        String hex = new BigInteger(checkpoint).toString(16);
        return hex.length() == 47
                ? Optional.of(Instant.ofEpochSecond(Long.parseLong(hex.substring(29, 38), 16)))
                : Optional.empty();
    }

    private static Map<String, Object> map(String name, JsonNode node) {
        Map<String, Object> map = new LinkedHashMap<>();
        node.properties().forEach(entry -> map.put(entry.getKey(), value(name, entry.getValue())));
        return map;
    }

    private static Object value(String name, JsonNode typed) {
        if (typed.size() != 1) {
            throw refused(name, "'" + typed + "' is not a DynamoDB value such as {\"S\": \"text\"}");
        }
        Map.Entry<String, JsonNode> only = typed.properties().iterator().next();
        JsonNode value = only.getValue();
        return switch (only.getKey()) {
            case "S" -> value.asText();
            case "N" -> new BigDecimal(value.asText());
            case "BOOL" -> value.asBoolean();
            case "B" -> Base64.getDecoder().decode(value.asText());
            case "SS" -> {
                LinkedHashSet<String> texts = new LinkedHashSet<>();
                value.forEach(element -> texts.add(element.asText()));
                yield texts;
            }
            case "NS" -> {
                LinkedHashSet<BigDecimal> numbers = new LinkedHashSet<>();
                value.forEach(element -> numbers.add(new BigDecimal(element.asText())));
                yield numbers;
            }
            case "L" -> {
                List<Object> list = new ArrayList<>();
                value.forEach(element -> list.add(value(name, element)));
                yield list;
            }
            case "M" -> map(name, value);
            default -> throw refused(name, "values of type " + only.getKey() + " do not occur in a lease table");
        };
    }

    private static CommandFailure refused(String name, String reason) {
        return CommandFailure.usage(name + ": " + reason + ".");
    }
}
