package io.millrace.delivery.shard;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.objectstore.ObjectStore;
import io.millrace.workers.http.EndpointException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * The loads that a delivery has given up. Each is a manifest, and beside it a report in the form of the error output. Their names sort
 * by time. Thread-safe; calls block.
 */
final class FailedLoads {
    private static final String REPORT = ".error";
    private static final int MAX_REPORT_BYTES = 64 << 10;
    private static final JsonMapper JSON = new JsonMapper();

    private final ShardDelivery.Parts parts;
    private final Output.Staged output;

    FailedLoads(ShardDelivery.Parts parts, Output.Staged output) {
        this.parts = parts;
        this.output = output;
    }

    static boolean isReport(Output output, String key) {
        return output instanceof Output.Staged staged && key.startsWith(staged.failures()) && key.endsWith(REPORT);
    }

    /** Records a failure where the delivery now has its errors, and returns the name of the manifest. */
    String add(Range range, LoadPlan load, String reason) {
        String name = output.failures() + range.firstArrival() + "-" + load.id();
        ObjectNode report = JSON.createObjectNode()
                .put("attemptsMade", range.attempts().made())
                .put("arrivalTimestamp", range.firstArrival())
                .put("errorCode", "Redshift.LoadFailed")
                .put("errorMessage", reason)
                .put("loadId", load.id().toString())
                .put("records", range.count() - range.deadLetterCount() - range.droppedCount())
                .put("compression", range.plan().compression().name());
        write(name + LoadPlan.MANIFEST, output.warehouse().manifest(range.plan().bucket(), range.key()));
        write(name + REPORT, (report + "\n").getBytes(StandardCharsets.UTF_8));
        return name + LoadPlan.MANIFEST;
    }

    /** Loads the manifest of a report under its first ID, because the failure may have been a lost response. */
    ErrorRetry.Outcome retry(String key) {
        String manifest = key.substring(0, key.length() - REPORT.length()) + LoadPlan.MANIFEST;
        JsonNode report;
        UUID id;
        Compression compression;
        try (InputStream in = store().read(key, 0, MAX_REPORT_BYTES).orElseGet(InputStream::nullInputStream)) {
            report = JSON.readTree(in);
            id = UUID.fromString(report.path("loadId").asText());
            compression = Compression.valueOf(report.path("compression").asText());
        } catch (IOException | IllegalArgumentException e) {
            return new ErrorRetry.Outcome(key, 0, 0, key + " is not the report of a failed load: " + e.getMessage());
        }
        long records = report.path("records").asLong();
        try {
            output.warehouse()
                    .load(parts.endpoints(), id, parts.target().route().bucket(), manifest, compression);
        } catch (EndpointException e) {
            return new ErrorRetry.Outcome(key, 0, records, String.valueOf(e.getMessage()));
        }
        store().delete(manifest);
        store().delete(key);
        return new ErrorRetry.Outcome(key, records, 0, "");
    }

    private void write(String key, byte[] contents) {
        store().write(key, ObjectBytes.of(contents), parts.target().route().traits());
    }

    private ObjectStore store() {
        return parts.sinks().apply(parts.target().route().bucket());
    }
}
