package io.millrace.delivery.shard;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * The loads that a delivery has given up. Each is a manifest, and beside it a report in the form of the error output. Their names sort
 * by time. Thread-safe; calls block.
 */
public final class FailedLoads {
    private static final String REPORT = ".error";
    private static final int MAX_REPORT_BYTES = 64 << 10;
    private static final JsonMapper JSON = new JsonMapper();

    private final DeliveryParts parts;
    private final Output.Staged output;

    /**
     * A load that was given up.
     *
     * @param id the ID under which it was tried
     * @param manifest the name of its manifest
     * @param compression of its objects
     * @param records how many records it has
     */
    public record Report(UUID id, String manifest, Compression compression, long records) {}

    public FailedLoads(DeliveryParts parts, Output.Staged output) {
        this.parts = parts;
        this.output = output;
    }

    public static boolean isReport(Output output, String key) {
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

    /** Reads a report. Throws one of the two exceptions if the object is none. */
    public Report read(String key) throws IOException, IllegalArgumentException {
        try (InputStream in = parts.store().read(key, 0, MAX_REPORT_BYTES).orElseGet(InputStream::nullInputStream)) {
            JsonNode report = JSON.readTree(in);
            return new Report(
                    UUID.fromString(report.path("loadId").asText()),
                    manifestOf(key),
                    Compression.valueOf(report.path("compression").asText()),
                    report.path("records").asLong());
        }
    }

    /** Deletes a report and its manifest. */
    public void remove(String key) {
        parts.store().delete(manifestOf(key));
        parts.store().delete(key);
    }

    private static String manifestOf(String report) {
        return report.substring(0, report.length() - REPORT.length()) + LoadPlan.MANIFEST;
    }

    private void write(String key, byte[] contents) {
        parts.store()
                .write(key, ObjectBytes.of(contents), parts.target().route().traits());
    }
}
