package io.millrace.cli.delivery;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DocumentFile;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.SchemaDescription;
import io.millrace.common.schema.Schema;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code millrace schema}. */
@Command(
        name = "schema",
        description = "Manage the schemas that map records to the columns of Parquet files.",
        synopsisSubcommandLabel = "COMMAND",
        footer = {
            "",
            "A schema is a text file with one line per column, which gives its name and type:",
            "",
            "  id        integer",
            "  total     decimal(10,2)",
            "  ordered   timestamp",
            "  customer  {name text, born date}",
            "  items     [{sku text, count integer}]",
            "",
            "Types: text, integer (64 bits), int, smallint, tinyint, double, float,",
            "decimal(PRECISION,SCALE), boolean, timestamp, date, binary, map<KEY,TYPE>."
        })
public final class SchemaCommand {

    private final CommandContext context;

    SchemaCommand(CommandContext context) {
        this.context = context;
    }

    @Command(
            name = "put",
            description = "Create or replace a schema. Deliveries use it starting with their next object.",
            footer = {"", "Examples:", "  millrace schema put orders orders.schema"})
    int put(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(
                            index = "0",
                            paramLabel = "NAME",
                            description = "Name of the schema: 1 to 128 letters, digits, '_', '.' or '-'.")
                    String name,
            @Parameters(
                            index = "1",
                            paramLabel = "FILE",
                            description = "File with one line per column, or - for standard input.")
                    String file)
            throws IOException {
        Schema schema =
                parse(file, DocumentFile.read(file, connection.terminal().in()));
        return connection.run(cluster -> {
            SchemaDescription stored = cluster.schemas().put(name, schema.toString());
            int columns = schema.columns().size();
            return output.print(
                    json(stored),
                    () -> List.of(
                            "schema " + name + " is stored: " + columns + (columns == 1 ? " column" : " columns")));
        });
    }

    private static Schema parse(String file, String text) {
        try {
            return Schema.parse(text);
        } catch (IllegalArgumentException wrong) {
            throw CommandFailure.usage((file.equals("-") ? "standard input" : file) + ": " + wrong.getMessage());
        }
    }

    @Command(
            name = "guess",
            description = "Infer a schema from sample records. Review it, and then store it with `put`.",
            footer = {
                "",
                "Examples:",
                "  millrace schema guess orders.json > orders.schema",
                "  millrace get orders -o raw -n 1000 | millrace schema guess -"
            })
    int guess(
            @Parameters(
                            paramLabel = "FILE",
                            description =
                                    "File of JSON objects, either concatenated or in an array, or - for standard input.")
                    String file)
            throws IOException {
        SchemaGuess.of(DocumentFile.beginning(file, context.terminal().in()))
                .lines()
                .forEach(context.terminal().out()::println);
        return ExitCode.OK;
    }

    @Command(
            name = "list",
            description = "List the schemas.",
            footer = {"", "Examples:", "  millrace schema list"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            List<SchemaDescription> all = cluster.schemas().list();
            return output.print(all.stream().map(SchemaCommand::json).toList(), () -> table(all));
        });
    }

    private static List<String> table(List<SchemaDescription> schemas) {
        Table table = Table.of("NAME", ">COLUMNS", "CHANGED", "DELIVERIES");
        schemas.forEach(it -> table.row(
                it.name(),
                Integer.toString(Schema.parse(it.columns()).columns().size()),
                it.updated().toString(),
                String.join(", ", it.deliveries())));
        return table.lines();
    }

    @Command(
            name = "describe",
            description = "Print a schema in the format that `put` accepts.",
            footer = {"", "Examples:", "  millrace schema describe orders > orders.schema"})
    int describe(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(paramLabel = "NAME", description = "Name of the schema.") String name)
            throws IOException {
        return connection.run(cluster -> {
            SchemaDescription schema = cluster.schemas().describe(name);
            return output.print(json(schema), () -> text(schema));
        });
    }

    private static List<String> text(SchemaDescription schema) {
        List<String> lines = new ArrayList<>();
        lines.add("# " + schema.name() + ", version " + schema.version()
                + (schema.deliveries().isEmpty() ? "" : ", of delivery " + String.join(", ", schema.deliveries())));
        lines.addAll(Schema.parse(schema.columns()).lines());
        return lines;
    }

    @Command(
            name = "delete",
            description = "Delete a schema that no delivery uses.",
            footer = {"", "Examples:", "  millrace schema delete orders"})
    int delete(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(paramLabel = "NAME", description = "Name of the schema.") String name)
            throws IOException {
        return connection.run(cluster -> {
            cluster.schemas().delete(name);
            return output.print(
                    Map.of("name", name, "status", "DELETED"), () -> List.of("schema " + name + " is deleted"));
        });
    }

    private static Map<String, Object> json(SchemaDescription schema) {
        Map<String, Object> json = Json.object();
        json.put("name", schema.name());
        json.put("version", schema.version());
        json.put("updated", schema.updated().toString());
        json.put("columns", schema.columns());
        json.put("deliveries", schema.deliveries());
        return json;
    }
}
