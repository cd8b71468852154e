package io.millrace.delivery.retry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.common.error.QuotedText;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.name.ReceiptNames;
import io.millrace.delivery.shard.FailedLoads;
import io.millrace.delivery.shard.RetriedRange;
import io.millrace.delivery.shard.Safeguards;
import io.millrace.delivery.shard.StagedRange;
import io.millrace.delivery.shard.Target;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.api.v1.DeliveryError;
import io.millrace.proto.api.v1.ListErrorsResponse;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the latest entries of a delivery's error output that no retry has delivered, with bounded numbers of objects and bytes. Calls
 * block.
 */
public final class ErrorListing {

    private static final int MAX_LISTED = 10_000;
    /** Receipts stay, so further pages are listed to find the objects among them. */
    private static final int MAX_PAGES = 10;

    private static final int MAX_OBJECTS = 16;
    private static final Pattern SHARD = Pattern.compile("-(\\d{6})-[0-9a-f]{16}-");
    /** The limit for each object, before and after decompression. */
    private static final int MAX_BYTES = 8 << 20;

    private static final int MAX_ERRORS = 20;
    private static final int MAX_TEXT = 1000;
    private static final int BUFFER = 8192;
    private static final JsonMapper JSON = new JsonMapper();
    private static final Comparator<DeliveryError> LATEST_FIRST =
            Comparator.comparingLong(DeliveryError::getArrivalMillis).reversed();

    private ErrorListing() {}

    /**
     * Lists the errors.
     *
     * @param store the bucket of the target's route
     * @param safeguards knows the erased records, which are left out before the erasure has come to their objects
     * @throws io.millrace.objectstore.ObjectStoreException if the store is unavailable
     */
    public static ListErrorsResponse of(ObjectStore store, Target target, ErrorSource source, Safeguards safeguards) {
        TreeSet<String> objects = new TreeSet<>();
        Map<String, Boolean> isDone = new HashMap<>();
        boolean incomplete = false;
        for (String beginning : target.errorBeginnings(source.stream())) {
            List<String> keys = list(store, beginning);
            incomplete |= !keys.isEmpty() && keys.size() % MAX_LISTED == 0;
            keys.stream().filter(target::isError).forEach(objects::add);
            for (String key : keys) {
                if (RetryLease.isReceipt(key)) {
                    ReceiptNames.errorFile(key).ifPresent(file -> isDone.put(file, RetryLease.isDone(key)));
                }
            }
        }
        // These are locked, or were written again. Only their lines tell whether their receipts cover all records.
        TreeSet<String> retried = new TreeSet<>(objects);
        retried.removeIf(object -> !isDone.getOrDefault(object, false));
        objects.removeAll(retried);
        retried.removeIf(object -> FailedLoads.isReport(target.output(), object));
        ListErrorsResponse.Builder listing = ListErrorsResponse.newBuilder()
                .setIncomplete(incomplete)
                .setRecordCount(0)
                .setMoreRecords(incomplete || objects.size() > MAX_OBJECTS);
        List<DeliveryError> errors = new ArrayList<>();
        for (String object : Stream.concat(latest(objects).stream(), latest(retried).stream())
                .toList()) {
            Optional<RetryReceipt> receipt =
                    isDone.containsKey(object) ? new RetryLease(store, "", object).read(MAX_BYTES) : Optional.empty();
            if (errors.addAll(errors(store, target, source, safeguards, object, receipt, listing))) {
                objects.add(object);
            }
        }
        return listing.setObjectCount(objects.size())
                .addAllErrors(
                        errors.stream().sorted(LATEST_FIRST).limit(MAX_ERRORS).toList())
                .build();
    }

    /** Returns whole pages, unless it has reached the end. */
    private static List<String> list(ObjectStore store, String beginning) {
        List<String> keys = new ArrayList<>(store.list(beginning, "", MAX_LISTED));
        for (int pages = 1; pages < MAX_PAGES && keys.size() == pages * MAX_LISTED; pages++) {
            long others = keys.stream()
                    .filter(key -> !key.contains(ReceiptNames.FOLDER))
                    .count();
            if (others >= MAX_LISTED) {
                break;
            }
            keys.addAll(store.list(beginning, keys.get(keys.size() - 1), MAX_LISTED));
        }
        return keys;
    }

    /**
     * Takes the last objects of each series in turn. Names sort by time only within a series, because Firehose puts the kind of
     * error before the year, and channels put the shard before the offset.
     */
    static List<String> latest(NavigableSet<String> objects) {
        Map<String, Integer> taken = new HashMap<>();
        Map<String, Integer> ranks = new HashMap<>();
        for (String object : objects.descendingSet()) {
            Matcher shard = SHARD.matcher(object);
            String series = object.replaceFirst("\\d{4}.*", "") + (shard.find() ? shard.group(1) : "");
            ranks.put(object, taken.merge(series, 1, Integer::sum));
        }
        return objects.descendingSet().stream()
                .sorted(Comparator.comparing(object -> ranks.getOrDefault(object, 0)))
                .limit(MAX_OBJECTS)
                .toList();
    }

    /** Returns the last errors of an object, and adds its counts to the listing. */
    private static List<DeliveryError> errors(
            ObjectStore store,
            Target target,
            ErrorSource source,
            Safeguards safeguards,
            String object,
            Optional<RetryReceipt> receipt,
            ListErrorsResponse.Builder listing) {
        ObjectBytes stored = new ObjectBytes();
        // A retry may have deleted the object since it was listed.
        try (InputStream in = store.read(object, 0, MAX_BYTES).orElseGet(InputStream::nullInputStream)) {
            if (in.transferTo(stored) == 0) {
                return List.of();
            }
        } catch (IOException e) {
            throw new ObjectStoreException("cannot read the object " + object + ": " + e.getMessage(), e);
        }
        Deque<DeliveryError> errors = new ArrayDeque<>();
        String text = plain(stored, target);
        if (stored.length() >= MAX_BYTES || !text.endsWith("\n")) {
            listing.setMoreRecords(true);
        }
        boolean isForeign = false;
        ObjectBytes open = new ObjectBytes();
        receipt.map(it -> open(text.lines(), it, source))
                .orElseGet(text::lines)
                .forEach(line -> open.write((line + "\n").getBytes(StandardCharsets.UTF_8)));
        ObjectBytes rest = ErrorEraser.withoutErased(open, Compression.NONE, safeguards);
        boolean isAllErased = open.length() > 0 && rest.length() == 0;
        Iterator<JsonNode> entries =
                lines(rest).flatMap(line -> entry(line).stream()).iterator();
        while (entries.hasNext()) {
            JsonNode entry = entries.next();
            if (source.isForeign(entry)) {
                isForeign = true;
                continue;
            }
            // The report of a failed load stands for all its records.
            listing.setRecordCount(
                    listing.getRecordCount() + entry.path("records").asLong(1));
            errors.addFirst(error(object, entry));
            if (errors.size() > MAX_ERRORS) {
                errors.removeLast();
            }
        }
        long interrupted = receipt.stream()
                .flatMap(it -> it.staged().stream())
                .filter(range -> range.lines().length() == 0)
                .mapToLong(StagedRange::records)
                .sum();
        if (interrupted > 0) {
            listing.setRecordCount(listing.getRecordCount() + interrupted);
            errors.add(notice(object, RetriedRange.INTERRUPTED));
        } else if (errors.isEmpty() && isForeign) {
            listing.setForeignObjectCount(listing.getForeignObjectCount() + 1);
        } else if (errors.isEmpty()
                && !isAllErased
                && receipt.filter(RetryReceipt::isDone).isEmpty()) {
            listing.setMoreRecords(true);
            errors.add(notice(object, "The object does not begin with a readable error of this delivery."));
        }
        return List.copyOf(errors);
    }

    private static DeliveryError notice(String object, String message) {
        return DeliveryError.newBuilder().setObject(object).setMessage(message).build();
    }

    /** Returns the lines of an object that its receipt does not cover, and those that the receipt has in their place. */
    private static Stream<String> open(Stream<String> lines, RetryReceipt receipt, ErrorSource source) {
        return Stream.concat(
                lines.filter(line -> !isCovered(line, receipt, source)),
                receipt.lines().stream().flatMap(ErrorListing::lines));
    }

    private static Stream<String> lines(ObjectBytes text) {
        return new BufferedReader(new InputStreamReader(text.open(), StandardCharsets.UTF_8)).lines();
    }

    private static boolean isCovered(String line, RetryReceipt receipt, ErrorSource source) {
        try {
            return receipt.covers(new ErrorLine(line, FailedRecord.parse(line, source, 1)));
        } catch (IllegalArgumentException unreadable) {
            return false;
        }
    }

    /** Returns as much of an object as can be decompressed, because only its beginning may have been read. */
    private static String plain(ObjectBytes stored, Target target) {
        ByteArrayOutputStream plain = new ByteArrayOutputStream();
        byte[] buffer = new byte[BUFFER];
        try (InputStream in = Compression.of(stored, target.errorCompression()).plain(stored.open())) {
            for (int read = in.read(buffer); read >= 0 && plain.size() < MAX_BYTES; read = in.read(buffer)) {
                plain.write(buffer, 0, read);
            }
        } catch (IOException | RuntimeException truncated) {
            return plain.toString(StandardCharsets.UTF_8);
        }
        return plain.toString(StandardCharsets.UTF_8);
    }

    private static Optional<JsonNode> entry(String line) {
        try {
            return Optional.of(JSON.readTree(line)).filter(json -> json.has("errorMessage"));
        } catch (IOException notJson) {
            return Optional.empty();
        }
    }

    private static DeliveryError error(String object, JsonNode entry) {
        return DeliveryError.newBuilder()
                .setObject(object)
                .setArrivalMillis(entry.path("arrivalTimestamp").asLong())
                .setSequenceNumber(QuotedText.shortened(FailedRecord.sequenceNumber(entry), MAX_TEXT))
                .setPartitionKey(text(entry, "partitionKey"))
                .setCode(text(entry, "errorCode"))
                .setMessage(text(entry, "errorMessage"))
                .build();
    }

    private static String text(JsonNode json, String member) {
        return QuotedText.shortened(json.path(member).asText(), MAX_TEXT);
    }
}
