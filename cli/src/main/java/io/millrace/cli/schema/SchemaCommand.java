package io.millrace.cli.schema;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DocumentFile;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Json;
import io.millrace.client.SchemaDescription;
import io.millrace.client.registry.CompatibilityLevel;
import io.millrace.client.registry.RegisteredSchema;
import io.millrace.client.registry.RegistryClient;
import io.millrace.client.registry.RegistryMode;
import io.millrace.client.registry.RegistrySettings;
import io.millrace.client.registry.SchemaSource;
import io.millrace.client.registry.SchemaVersion;
import io.millrace.client.registry.SubjectSummary;
import io.millrace.client.registry.VersionSummary;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.registry.RegistryError;
import io.millrace.common.schema.Schema;
import io.millrace.formats.compatibility.SchemaText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace schema}: the subjects of the registry and the column lists, which share their names. */
@Command(
        name = "schema",
        description = "Manage the schemas that describe records: Avro, Protobuf, JSON Schema and column lists.",
        synopsisSubcommandLabel = "COMMAND",
        footer = {
            "",
            "Avro, Protobuf and JSON schemas keep their versions. Kafka clients call the",
            "name a subject, and use TOPIC-value for the values of a topic.",
            "",
            "A column list describes plain JSON, with one line per column:",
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

    private static final String NAME = "Name of the schema.";
    private static final String FILE = "File with the schema, or - for standard input.";

    private final CommandContext context;

    SchemaCommand(CommandContext context) {
        this.context = context;
    }

    @Command(
            name = "put",
            description = "Create a schema, or store its next version. A column list replaces the previous one.",
            footer = {
                "",
                "Examples:",
                "  millrace schema put orders orders.schema",
                "  millrace schema put orders-value order.avsc",
                "  millrace schema put orders-value order.proto --reference money.proto=money"
            })
    int put(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin SchemaFile options,
            @Option(names = "--import-id", paramLabel = "ID", description = "Keep this ID. The mode must be import.")
                    int id,
            @Option(
                            names = "--import-guid",
                            paramLabel = "UUID",
                            description =
                                    "Also find the schema by this GUID of another registry, or version ID of AWS Glue. Compatibility is not checked.")
                    @Nullable UUID guid,
            @Option(
                            names = "--import-version",
                            paramLabel = "N",
                            description = "Keep this version. It needs --import-guid or the mode import.")
                    int version,
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Parameters(index = "1", paramLabel = "FILE", description = FILE) String file)
            throws IOException {
        String text = DocumentFile.read(file, connection.terminal().in());
        Optional<SchemaSource> source = options.source(file, text);
        if (source.isPresent()) {
            connection.declare(files -> files.changed(DeclaredSchema.class, name, DeclaredSchema::new)
                    .put(
                            files,
                            new DeclaredSchema.Version(file, source.get(), id, Optional.ofNullable(guid), version)));
            return connection.run(cluster -> {
                SchemaVersion stored = store(cluster.registry(), name, source.get(), id, guid, version);
                return output.print(
                        SchemaViews.json(stored),
                        () -> List.of("schema " + name + " is stored: version " + stored.version() + ", ID "
                                + stored.schema().id()));
            });
        }
        if (id != 0 || version != 0 || guid != null) {
            throw CommandFailure.usage("A column list cannot be imported. Remove the option, or set --format.");
        }
        Schema schema = parse(file, text);
        connection.declare(files ->
                files.changed(DeclaredSchema.class, name, DeclaredSchema::new).putColumns(schema.toString()));
        return connection.run(cluster -> {
            SchemaDescription stored = cluster.schemas().put(name, schema.toString());
            int columns = schema.columns().size();
            return output.print(
                    SchemaViews.json(stored),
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

    static SchemaVersion store(
            RegistryClient registry, String name, SchemaSource source, int id, @Nullable UUID guid, int version) {
        if (guid == null) {
            return registry.importVersion(name, source, id, version);
        }
        int number = id == 0
                ? version
                : registry.importVersion(name, source, id, version).version();
        return registry.importGuid(name, source, guid, number);
    }

    @Command(
            name = "guess",
            description = "Infer a column list from sample records. Review it, and then store it with `put`.",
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
            name = "check",
            description =
                    "Check whether a file is compatible as the next version, and explain why not. Nothing is stored.",
            footer = {"", "Examples:", "  millrace schema check orders-value order.avsc"})
    int check(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin SchemaFile options,
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Parameters(index = "1", paramLabel = "FILE", description = FILE) String file)
            throws IOException {
        SchemaSource source = options.source(
                        file, DocumentFile.read(file, connection.terminal().in()))
                .orElseThrow(() -> CommandFailure.usage(
                        "Column lists have no compatibility rules. If " + file + " has another format, set --format."));
        return connection.run(cluster -> {
            List<String> problems = cluster.registry().check(name, source);
            String level = SchemaViews.word(cluster.registry().settings(name).compatibility());
            Map<String, Object> json = Json.object();
            json.put("compatible", problems.isEmpty());
            json.put("compatibility", level);
            json.put("problems", problems);
            List<String> lines = new ArrayList<>();
            lines.add("The schema is " + (problems.isEmpty() ? "compatible" : "incompatible") + " with " + name + " ("
                    + level + ").");
            lines.addAll(problems);
            int printed = output.print(json, () -> lines);
            return problems.isEmpty() ? printed : ExitCode.REFUSED;
        });
    }

    @Command(
            name = "list",
            description = "List the schemas.",
            footer = {"", "Examples:", "  millrace schema list"})
    int list(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Option(names = "--deleted", description = "Include soft-deleted schemas.") boolean deleted)
            throws IOException {
        return connection.run(cluster -> {
            List<SchemaDescription> columnLists = cluster.schemas().list();
            List<SubjectSummary> subjects =
                    inRegistry(() -> cluster.registry().subjects(deleted)).orElse(List.of());
            return output.print(
                    Stream.concat(
                                    columnLists.stream().map(SchemaViews::json),
                                    subjects.stream().map(SchemaViews::json))
                            .sorted(Comparator.comparing(json -> String.valueOf(json.get("name"))))
                            .toList(),
                    () -> SchemaViews.table(columnLists, subjects));
        });
    }

    @Command(
            name = "describe",
            description = "Print a schema in the format that `put` accepts.",
            footer = {
                "",
                "Examples:",
                "  millrace schema describe orders > orders.schema",
                "  millrace schema describe orders-value 2",
                "  millrace schema describe --id 17"
            })
    int describe(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Option(
                            names = "--id",
                            paramLabel = "ID",
                            description = "Print the schema with the ID that a record carries.")
                    @Nullable Integer id,
            @Parameters(index = "0", arity = "0..1", paramLabel = "NAME", description = NAME) @Nullable String name,
            @Parameters(
                            index = "1",
                            arity = "0..1",
                            paramLabel = "VERSION",
                            description = "Version (default: the latest).")
                    @Nullable Integer version)
            throws IOException {
        if (id != null && name == null) {
            return connection.run(cluster -> {
                RegisteredSchema schema = cluster.registry().schema(id);
                return output.print(
                        SchemaViews.json(schema),
                        () -> SchemaText.lines(schema.source().text()));
            });
        }
        if (id != null || name == null) {
            throw CommandFailure.usage("Give either the name of a schema or --id.");
        }
        return connection.run(cluster -> {
            Optional<SchemaVersion> registered = version == null
                    ? inRegistry(() -> cluster.registry().latest(name))
                    : Optional.of(
                            withVersions(cluster, name, () -> cluster.registry().version(name, version)));
            if (registered.isPresent()) {
                return output.print(
                        SchemaViews.json(registered.get()),
                        () -> SchemaText.lines(
                                registered.get().schema().source().text()));
            }
            SchemaDescription schema = cluster.schemas().describe(name);
            return output.print(SchemaViews.json(schema), () -> SchemaViews.text(schema));
        });
    }

    @Command(
            name = "versions",
            description = "List the versions of a schema.",
            footer = {"", "Examples:", "  millrace schema versions orders-value"})
    int versions(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Option(names = "--deleted", description = "Include soft-deleted versions.") boolean deleted,
            @Parameters(paramLabel = "NAME", description = NAME) String name)
            throws IOException {
        return connection.run(cluster -> {
            List<VersionSummary> versions =
                    withVersions(cluster, name, () -> cluster.registry().versions(name, deleted));
            return output.print(versions.stream().map(SchemaViews::json).toList(), () -> SchemaViews.table(versions));
        });
    }

    @Command(
            name = "diff",
            description = "Show the differences between two versions of a schema.",
            footer = {"", "Examples:", "  millrace schema diff orders-value", "  millrace schema diff orders-value 1 3"
            })
    int diff(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Parameters(
                            index = "1",
                            arity = "0..1",
                            paramLabel = "FROM",
                            description = "First version (default: the one before the latest).")
                    @Nullable Integer from,
            @Parameters(
                            index = "2",
                            arity = "0..1",
                            paramLabel = "TO",
                            description = "Second version (default: the latest).")
                    @Nullable Integer to)
            throws IOException {
        return connection.run(cluster -> {
            RegistryClient registry = cluster.registry();
            List<VersionSummary> versions = withVersions(cluster, name, () -> registry.versions(name, false));
            if (from == null && versions.size() < 2) {
                throw CommandFailure.usage(
                        "Schema " + name + " has only one version. Use `millrace schema describe` to see it.");
            }
            SchemaVersion before = registry.version(
                    name,
                    from != null ? from : versions.get(versions.size() - 2).version());
            SchemaVersion after = to != null ? registry.version(name, to) : registry.latest(name);
            List<String> lines = SchemaViews.difference(
                    before.schema().source(), after.schema().source());
            Map<String, Object> json = Json.object();
            json.put("from", before.version());
            json.put("to", after.version());
            json.put("lines", lines);
            return output.print(
                    json,
                    () -> Stream.concat(
                                    Stream.of("--- version " + before.version(), "+++ version " + after.version()),
                                    lines.stream())
                            .toList());
        });
    }

    @Command(
            name = "config",
            description = "Show or change the compatibility level and the mode of a schema, or the defaults for all.",
            footer = {
                "",
                "Examples:",
                "  millrace schema config orders-value --compatibility full-transitive",
                "  millrace schema config --mode import"
            })
    int config(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Option(
                            names = "--compatibility",
                            paramLabel = "LEVEL",
                            description =
                                    "none, backward, forward or full. Add -transitive to check against all versions.")
                    @Nullable String level,
            @Option(
                            names = "--mode",
                            paramLabel = "MODE",
                            description = "readwrite, readonly, readonly-override or import.")
                    @Nullable String mode,
            @Option(names = "--force", description = "Allow the mode import although schemas exist.") boolean force,
            @Option(names = "--reset", description = "Return to the defaults first.") boolean reset,
            @Parameters(arity = "0..1", paramLabel = "NAME", description = "Name of the schema (default: all).")
                    @Nullable String name)
            throws IOException {
        String subject = name == null ? "" : name;
        Optional<CompatibilityLevel> newLevel =
                Optional.ofNullable(level).map(it -> constant(CompatibilityLevel.values(), "--compatibility", it));
        Optional<RegistryMode> newMode =
                Optional.ofNullable(mode).map(it -> constant(RegistryMode.values(), "--mode", it));
        connection.declare(files -> files.changed(DeclaredSettings.class, subject, DeclaredSettings::new)
                .change(reset, newLevel, newMode, force));
        return connection.run(cluster -> {
            RegistryClient registry = cluster.registry();
            if (reset) {
                registry.resetSettings(subject);
            }
            // The level cannot change while the mode is read-only.
            Optional<RegistryMode> opening =
                    newMode.filter(it -> it == RegistryMode.READWRITE || it == RegistryMode.IMPORT);
            opening.ifPresent(it -> registry.setMode(subject, it, force));
            newLevel.ifPresent(it -> registry.setCompatibility(subject, it));
            newMode.filter(it -> opening.isEmpty()).ifPresent(it -> registry.setMode(subject, it, force));
            RegistrySettings settings = registry.settings(subject);
            Map<String, Object> json = Json.object();
            json.put("compatibility", SchemaViews.word(settings.compatibility()));
            json.put("mode", SchemaViews.word(settings.mode()));
            return output.print(
                    json,
                    () -> List.of("compatibility  " + json.get("compatibility"), "mode           " + json.get("mode")));
        });
    }

    private static <E extends Enum<E>> E constant(E[] all, String option, String text) {
        return Arrays.stream(all)
                .filter(it -> SchemaViews.word(it).equalsIgnoreCase(text.replace('_', '-')))
                .findFirst()
                .orElseThrow(() -> CommandFailure.usage(option + " " + text + " is invalid. Use one of "
                        + Arrays.stream(all).map(SchemaViews::word).collect(Collectors.joining(", ")) + "."));
    }

    @Command(
            name = "delete",
            description =
                    "Delete a schema or one of its versions. Records with their IDs stay readable, unless you add --permanent.",
            footer = {"", "Examples:", "  millrace schema delete orders", "  millrace schema delete orders-value 2"})
    int delete(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Option(
                            names = "--permanent",
                            description = "Remove the versions for good. Their records may become unreadable.")
                    boolean permanent,
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Parameters(index = "1", arity = "0..1", paramLabel = "VERSION", description = "Version (default: all).")
                    @Nullable Integer version)
            throws IOException {
        if (version != null && version < 1) {
            throw CommandFailure.usage("The version must be at least 1, but is " + version + ".");
        }
        return connection.run(cluster -> {
            if (version != null) {
                deleteVersions(permanent, forGood -> cluster.registry().deleteVersion(name, version, forGood));
            } else {
                deleteAll(cluster, name, permanent);
            }
            return output.print(
                    Map.of("name", name, "status", "DELETED"),
                    () -> List.of(
                            (version == null ? "" : "version " + version + " of ") + "schema " + name + " is deleted"));
        });
    }

    private static void deleteAll(Cluster cluster, String name, boolean permanent) {
        try {
            cluster.schemas().delete(name);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.RESOURCE_NOT_FOUND) {
                throw e;
            }
            if (inRegistry(() -> cluster.registry().versions(name, true)).isEmpty()) {
                throw e;
            }
            deleteVersions(permanent, forGood -> cluster.registry().delete(name, forGood));
        }
    }

    /** The registry removes only versions that are soft-deleted. */
    private static void deleteVersions(boolean permanent, Consumer<Boolean> deletion) {
        try {
            deletion.accept(false);
        } catch (MillraceException e) {
            if (!permanent
                    || !(RegistryError.SUBJECT_SOFT_DELETED.caused(e)
                            || RegistryError.VERSION_SOFT_DELETED.caused(e))) {
                throw e;
            }
        }
        if (permanent) {
            deletion.accept(true);
        }
    }

    /** Returns nothing if there is no such subject. */
    private static <T> Optional<T> inRegistry(Supplier<T> call) {
        try {
            return Optional.of(call.get());
        } catch (MillraceException e) {
            if (RegistryError.SUBJECT_NOT_FOUND.caused(e)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private static <T> T withVersions(Cluster cluster, String name, Supplier<T> call) {
        return inRegistry(call)
                .orElseThrow(() -> CommandFailure.usage(
                        "Schema " + cluster.schemas().describe(name).name()
                                + " is a column list, which keeps only its latest version."));
    }
}
