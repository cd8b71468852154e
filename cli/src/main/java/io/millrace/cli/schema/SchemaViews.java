package io.millrace.cli.schema;

import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.SchemaDescription;
import io.millrace.client.registry.RegisteredSchema;
import io.millrace.client.registry.SchemaSource;
import io.millrace.client.registry.SchemaVersion;
import io.millrace.client.registry.SubjectSummary;
import io.millrace.client.registry.VersionSummary;
import io.millrace.common.schema.Schema;
import io.millrace.formats.compatibility.SchemaText;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** The text and JSON forms of schemas. */
final class SchemaViews {

    private SchemaViews() {}

    static List<String> table(List<SchemaDescription> columnLists, List<SubjectSummary> subjects) {
        if (subjects.isEmpty()) {
            Table table = Table.of("NAME", ">COLUMNS", "CHANGED", "DELIVERIES");
            columnLists.forEach(it -> table.row(
                    it.name(),
                    Integer.toString(Schema.parse(it.columns()).columns().size()),
                    it.updated().toString(),
                    String.join(", ", it.deliveries())));
            return table.lines();
        }
        Map<String, String[]> rows = new TreeMap<>();
        subjects.forEach(it -> rows.put(it.subject(), new String[] {
            it.subject(),
            word(it.latest().format()) + (it.latest().deleted() ? " (deleted)" : ""),
            String.valueOf(it.latest().version()),
            String.valueOf(it.latest().id()),
            word(it.settings().compatibility()),
            it.latest().created().toString()
        }));
        columnLists.forEach(it -> rows.put(it.name(), new String[] {
            it.name(),
            "columns",
            String.valueOf(it.version()),
            "",
            "",
            it.updated().toString()
        }));
        Table table = Table.of("NAME", "FORMAT", ">VERSION", ">ID", "COMPATIBILITY", "CHANGED");
        rows.values().forEach(table::row);
        return table.lines();
    }

    static List<String> table(List<VersionSummary> versions) {
        Table table = Table.of(">VERSION", ">ID", "FORMAT", "REGISTERED");
        versions.forEach(it -> table.row(
                String.valueOf(it.version()),
                String.valueOf(it.id()),
                word(it.format()) + (it.deleted() ? " (deleted)" : ""),
                it.created().toString()));
        return table.lines();
    }

    static List<String> text(SchemaDescription schema) {
        List<String> lines = new ArrayList<>();
        lines.add("# " + schema.name() + ", version " + schema.version()
                + (schema.deliveries().isEmpty() ? "" : ", of delivery " + String.join(", ", schema.deliveries())));
        lines.addAll(Schema.parse(schema.columns()).lines());
        return lines;
    }

    static List<String> difference(SchemaSource before, SchemaSource after) {
        return SchemaText.difference(withReferences(before), withReferences(after));
    }

    private static List<String> withReferences(SchemaSource source) {
        List<String> lines = new ArrayList<>();
        source.references()
                .forEach(it -> lines.add("reference " + it.name() + "=" + it.subject() + ":" + it.version()));
        lines.addAll(SchemaText.lines(source.text()));
        return lines;
    }

    static Map<String, Object> json(SchemaDescription schema) {
        Map<String, Object> json = Json.object();
        json.put("name", schema.name());
        json.put("format", "columns");
        json.put("version", schema.version());
        json.put("updated", schema.updated().toString());
        json.put("columns", schema.columns());
        json.put("deliveries", schema.deliveries());
        return json;
    }

    static Map<String, Object> json(SubjectSummary subject) {
        Map<String, Object> json = Json.object();
        json.put("name", subject.subject());
        json.putAll(json(subject.latest()));
        json.put("compatibility", word(subject.settings().compatibility()));
        json.put("mode", word(subject.settings().mode()));
        return json;
    }

    static Map<String, Object> json(VersionSummary version) {
        Map<String, Object> json = Json.object();
        json.put("format", word(version.format()));
        json.put("version", version.version());
        json.put("id", version.id());
        json.put("updated", version.created().toString());
        json.put("deleted", version.deleted());
        return json;
    }

    static Map<String, Object> json(SchemaVersion version) {
        Map<String, Object> json = Json.object();
        json.put("name", version.subject());
        json.put("version", version.version());
        json.put("updated", version.created().toString());
        json.put("deleted", version.deleted());
        json.putAll(json(version.schema()));
        return json;
    }

    static Map<String, Object> json(RegisteredSchema schema) {
        Map<String, Object> json = Json.object();
        json.put("format", word(schema.source().format()));
        json.put("id", schema.id());
        json.put("guid", schema.guid().toString());
        json.put(
                "references",
                schema.source().references().stream().map(Json::of).toList());
        json.put("schema", schema.source().text());
        return json;
    }

    static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
