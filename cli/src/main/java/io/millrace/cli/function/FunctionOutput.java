package io.millrace.cli.function;

import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.FunctionDescription;
import io.millrace.client.FunctionDescription.Blocked;
import io.millrace.client.FunctionDescription.Counts;
import io.millrace.client.FunctionSettings;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/** Shows functions as text and as JSON. */
final class FunctionOutput {

    private FunctionOutput() {}

    static String line(FunctionDescription function) {
        return "function " + function.name() + " is " + function.status()
                + (function.statusReason().isEmpty() ? "" : ": " + function.statusReason());
    }

    static List<String> table(List<FunctionDescription> functions) {
        Table table = Table.of("NAME", "STATUS", "SOURCE", "HANDLER", ">DELIVERED", ">GIVEN UP");
        functions.forEach(it -> table.row(
                it.name(),
                it.stalled().isEmpty() ? it.status().name() : "STALLED",
                source(it.settings()),
                it.settings().url() + it.settings().handler(),
                Long.toString(it.counts().delivered()),
                Long.toString(it.counts().givenUp())));
        return table.lines();
    }

    private static String source(FunctionSettings settings) {
        return settings.queue().isEmpty() ? "stream " + settings.stream() : "queue " + settings.queue();
    }

    static List<String> details(FunctionDescription function) {
        FunctionSettings settings = function.settings();
        List<String> lines = new ArrayList<>();
        BiConsumer<String, Object> row =
                (label, value) -> lines.add(String.format(Locale.ROOT, "%-18s%s", label, value));
        lines.add(line(function));
        row.accept(
                "source",
                source(settings)
                        + (settings.consumer().isEmpty() ? "" : ", as consumer " + settings.consumer())
                        + (settings.deaggregate() ? ", deaggregated" : ""));
        row.accept(
                "handler",
                settings.url() + settings.handler() + (settings.authorization().isEmpty() ? "" : ", with authorization")
                        + ", timeout " + seconds(settings.timeout()));
        row.accept(
                "batches",
                "up to " + settings.batchSize() + " records, window " + seconds(settings.batchWindow())
                        + (settings.partialResponses() ? ", partial responses" : ""));
        settings.filters().forEach(filter -> row.accept("filter", filter));
        settings.decoding().ifPresent(decoding -> row.accept("decoding", decoding));
        Counts counts = function.counts();
        if (settings.queue().isEmpty()) {
            row.accept("parallelization", settings.parallelization());
            row.accept(
                    "retries",
                    (settings.maxRetries() < 0 ? "no limit" : String.valueOf(settings.maxRetries()))
                            + (settings.bisect() ? ", with bisection" : ""));
            row.accept("maximum age", settings.maxAge().isZero() ? "no limit" : seconds(settings.maxAge()));
            row.accept("on failure", onFailure(settings).orElse("none"));
            if (!settings.tumblingWindow().isZero()) {
                row.accept("tumbling window", seconds(settings.tumblingWindow()));
            }
        } else {
            row.accept("concurrency", settings.maxConcurrency() == 0 ? "default" : settings.maxConcurrency());
        }
        row.accept("read", counts.read());
        row.accept("  filtered", counts.filtered());
        row.accept("  delivered", counts.delivered());
        if (settings.queue().isEmpty()) {
            row.accept("  given up", counts.givenUp());
            row.accept("  expired", counts.expired());
            row.accept("  in progress", counts.inProgress());
        } else {
            row.accept("  returned", counts.returned());
        }
        for (Blocked stall : function.stalled()) {
            row.accept(
                    "stalled",
                    (stall.shardId().isEmpty() ? "" : stall.shardId() + " ") + "since "
                            + stall.since().truncatedTo(ChronoUnit.SECONDS)
                            + (stall.server().isEmpty() ? "" : " on " + stall.server()) + ": " + stall.reason());
        }
        if (function.stalled().stream().anyMatch(it -> it.reason().contains("at the batch of "))
                && !settings.bisect()) {
            row.accept(
                    "",
                    "To find the record that the handler rejects, run: millrace function update " + function.name()
                            + " --bisect");
        }
        return lines;
    }

    private static String seconds(Duration duration) {
        return duration.toSeconds() + "s";
    }

    static Optional<String> onFailure(FunctionSettings settings) {
        return settings.onFailure().map(it -> it.kind().name().toLowerCase(Locale.ROOT) + ":" + it.name());
    }

    static Map<String, Object> json(FunctionDescription function) {
        FunctionSettings settings = function.settings();
        Map<String, Object> json = Json.object();
        json.put("name", function.name());
        json.put("id", function.id());
        json.put("version", function.version());
        json.put("created", function.created().toString());
        json.put("status", function.status().name());
        json.put("reason", function.statusReason());
        json.put("stream", settings.stream());
        json.put("queue", settings.queue());
        json.put("consumer", settings.consumer());
        json.put("url", settings.url());
        json.put("handler", settings.handler());
        json.put("batchSize", settings.batchSize());
        json.put("parallelization", settings.parallelization());
        json.put("maxConcurrency", settings.maxConcurrency());
        json.put("maxRetries", settings.maxRetries());
        json.put("bisect", settings.bisect());
        json.put("partialResponses", settings.partialResponses());
        json.put("deaggregate", settings.deaggregate());
        json.put("filters", settings.filters());
        settings.decoding().ifPresent(decoding -> json.put("decoding", decoding.toString()));
        json.put("batchWindowSeconds", settings.batchWindow().toSeconds());
        json.put("maxAgeSeconds", settings.maxAge().toSeconds());
        json.put("tumblingWindowSeconds", settings.tumblingWindow().toSeconds());
        json.put("timeoutSeconds", settings.timeout().toSeconds());
        json.put("onFailure", onFailure(settings).orElse(""));
        Map<String, Object> counts = Json.of(function.counts());
        counts.put("inProgress", function.counts().inProgress());
        json.put("counts", counts);
        json.put(
                "stalled", function.stalled().stream().map(FunctionOutput::json).toList());
        return json;
    }

    private static Map<String, Object> json(Blocked blocked) {
        Map<String, Object> json = Json.object();
        json.put("shardId", blocked.shardId());
        json.put("since", blocked.since().toString());
        json.put("server", blocked.server());
        json.put("reason", blocked.reason());
        return json;
    }
}
