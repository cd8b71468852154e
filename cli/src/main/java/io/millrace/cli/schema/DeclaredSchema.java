package io.millrace.cli.schema;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.resource.Declarations;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Ranges;
import io.millrace.cli.resource.Resource;
import io.millrace.cli.schema.DeclaredSettings.Choice;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.SchemaClient;
import io.millrace.client.SchemaDescription;
import io.millrace.client.registry.SchemaReference;
import io.millrace.client.registry.SchemaSource;
import io.millrace.common.error.NotFound;
import io.millrace.controller.registry.Subjects;
import io.millrace.formats.schema.InvalidSchemaException;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.SchemaParser;
import io.millrace.formats.schema.SchemaType;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.FindSchemaVersionRequest;
import io.millrace.proto.api.v1.RegistryConfig;
import io.millrace.proto.api.v1.RegistryMode;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/** A schema in resource files. The lines of a subject are its versions, and the last one must be the latest. */
final class DeclaredSchema extends Resource {

    /**
     * @param id the ID to import, or 0
     * @param number the version to import, or 0
     */
    record Version(String file, SchemaSource source, int id, Optional<UUID> guid, int number) {}

    /** The settings are those that the lines above it declare for the subject and for the registry. */
    private record Line(Version version, Choice own, Choice inherited) {

        RegistryMode mode() {
            return inherited
                    .then(own)
                    .mode()
                    .filter(it -> it.getNumber() != 0)
                    .orElse(RegistryMode.REGISTRY_MODE_READWRITE);
        }
    }

    private final String name;
    private final List<Line> lines = new ArrayList<>();
    private Optional<String> columns = Optional.empty();

    DeclaredSchema(String name) {
        super("Schema '" + name + "'");
        this.name = name;
    }

    void put(Declarations files, Version version) {
        lines.add(new Line(version, DeclaredSettings.declared(files, name), DeclaredSettings.declared(files, "")));
    }

    void putColumns(String wanted) {
        Ranges.checkName(name, 128);
        columns = Optional.of(wanted);
    }

    @Override
    public Stage stage() {
        return Stage.SCHEMAS;
    }

    @Override
    public void check(Declarations files) {
        Subjects.validate(name);
        if (lines.isEmpty()) {
            return;
        }
        if (columns.isPresent()) {
            throw CommandFailure.usage("it is both a column list and a subject; give one of them another name");
        }
        List<SchemaSource> sources =
                lines.stream().map(line -> line.version().source()).toList();
        if (lines.getLast().version().number() == 0
                && !sources.stream().distinct().toList().getLast().equals(sources.getLast())) {
            throw CommandFailure.usage("its last line repeats an earlier version, which cannot become the latest again;"
                    + " remove the lines between the two");
        }
        lines.forEach(line -> parse(files, line.version(), new HashMap<>(Map.of(name, Optional.empty()))));
    }

    /**
     * Returns empty if the schema refers to one that only the cluster has.
     *
     * @param known the latest schemas of the subjects that were visited
     */
    private static Optional<ParsedSchema> parse(
            Declarations files, Version version, Map<String, Optional<ParsedSchema>> known) {
        Map<String, ParsedSchema> references = new LinkedHashMap<>();
        for (SchemaReference reference : version.source().references()) {
            if (known.putIfAbsent(reference.subject(), Optional.empty()) == null) {
                known.put(
                        reference.subject(),
                        files.find(DeclaredSchema.class, reference.subject())
                                .filter(it -> !it.lines.isEmpty())
                                .flatMap(it -> parse(files, it.lines.getLast().version(), known)));
            }
            Optional<ParsedSchema> target = known.getOrDefault(reference.subject(), Optional.empty());
            if (reference.version() != 0 || target.isEmpty()) {
                return Optional.empty();
            }
            references.put(reference.name(), target.get());
        }
        SchemaType type = SchemaType.valueOf(version.source().format().name());
        try {
            return Optional.of(
                    version.id() == 0 && version.guid().isEmpty()
                            ? SchemaParser.parse(type, version.source().text(), references)
                            : SchemaParser.parseExisting(type, version.source().text(), references));
        } catch (InvalidSchemaException e) {
            throw CommandFailure.usage(version.file() + ": " + e.getMessage());
        }
    }

    @Override
    public List<DeclaredSchema> prerequisites(Lookups lookups) {
        return lines.stream()
                .flatMap(line -> line.version().source().references().stream())
                .map(SchemaReference::subject)
                .filter(subject -> !subject.equals(name))
                .flatMap(subject -> lookups.files().find(DeclaredSchema.class, subject).stream())
                .toList();
    }

    @Override
    public void compare(Lookups lookups, Differences all) {
        SchemaClient schemas = lookups.cluster().schemas();
        if (columns.isEmpty()) {
            compareVersions(lookups, all);
            return;
        }
        Optional<String> present =
                NotFound.asEmpty(() -> schemas.describe(name)).map(SchemaDescription::columns);
        if (!present.equals(columns)) {
            all.needs(present.isEmpty() ? "create it" : "replace its columns")
                    .applyWith(() -> schemas.put(name, columns.orElseThrow()));
        }
    }

    private void compareVersions(Lookups lookups, Differences all) {
        Cluster cluster = lookups.cluster();
        compareLeftovers(lookups, all);
        List<OptionalInt> numbers =
                lines.stream().map(line -> find(lookups, line.version())).toList();
        for (int i = 0; i < lines.size(); i++) {
            Line line = lines.get(i);
            if (numbers.get(i).isPresent()) {
                line.version().guid().ifPresent(guid -> all.resend("the GUID " + guid, () -> store(lookups, line)));
                continue;
            }
            all.needs("store " + line.version().file());
            if (line.version().number() == 0
                    && numbers.subList(i, numbers.size()).stream().anyMatch(OptionalInt::isPresent)) {
                all.leave("It would supersede the version of a later line. Remove its line.");
            } else {
                all.applyWith(() -> store(lookups, line));
            }
        }
        Version last = lines.getLast().version();
        if (numbers.getLast().isEmpty() || last.number() != 0) {
            return;
        }
        List<String> deletions = cluster.registry().versions(name, false).stream()
                .filter(it -> it.version() > numbers.getLast().getAsInt())
                .map(it -> Differences.command("schema", "delete", name, String.valueOf(it.version())))
                .toList();
        if (!deletions.isEmpty()) {
            all.needs("make " + last.file() + " the latest version")
                    .leave("It is version " + numbers.getLast().getAsInt() + ", and producers may use the later ones."
                            + " To delete those, which keeps their records readable, run "
                            + String.join(" and ", deletions) + ".");
        }
    }

    /** Finds what {@link #store} has set for the subject if it was killed, unless the subject's own lines correct that. */
    private void compareLeftovers(Lookups lookups, Differences all) {
        Choice registry = DeclaredSettings.declared(lookups.files(), "");
        Choice declared = DeclaredSettings.declared(lookups.files(), name);
        if (registry.equals(Choice.NONE)) {
            return;
        }
        Choice own = Choice.of(DeclaredSettings.read(lookups.cluster(), name).getOwn());
        Choice reset = Choice.RESET;
        boolean hasLevel = declared.level().isEmpty()
                && !own.level().equals(reset.level())
                && !own.level().equals(registry.level())
                && lines.stream().anyMatch(line -> line.inherited().level().equals(own.level()));
        boolean hasMode = declared.mode().isEmpty()
                && registry.mode().isPresent()
                && !own.mode().equals(registry.mode())
                && !own.isReadOnly()
                && lines.stream().anyMatch(line -> Optional.of(line.mode()).equals(own.mode()));
        if (hasLevel || hasMode) {
            Choice wanted = new Choice((hasLevel ? reset : own).level(), (hasMode ? reset : own).mode(), true);
            all.needs("follow the settings of the registry again")
                    .applyWith(() -> DeclaredSettings.write(lookups.cluster(), name, wanted));
        }
    }

    /** Returns the number of the subject's version that has the schema. Only the servers know which texts are the same. */
    private OptionalInt find(Lookups lookups, Version version) {
        SchemaSource source = version.source();
        var request = FindSchemaVersionRequest.newBuilder()
                .setSubject(name)
                .setNormalize(version.guid().isPresent());
        request.getSourceBuilder()
                .setType(io.millrace.proto.api.v1.SchemaType.valueOf("SCHEMA_TYPE_" + source.format()))
                .setText(source.text());
        for (SchemaReference reference : source.references()) {
            if (reference.version() == 0
                    && lookups.files()
                            .find(DeclaredSchema.class, reference.subject())
                            .filter(lookups::isPending)
                            .isPresent()) {
                return OptionalInt.empty();
            }
            request.getSourceBuilder()
                    .addReferencesBuilder()
                    .setName(reference.name())
                    .setSubject(reference.subject())
                    .setVersion(reference.version());
        }
        if (version.number() != 0) {
            request.setIncludeDeleted(true);
        }
        return ClusterCalls.of(lookups.cluster().client())
                .find(RegistryServiceGrpc.getFindSchemaVersionMethod(), request.build())
                .filter(it -> version.id() == 0 || it.getSchema().getId() == version.id())
                .filter(it -> version.number() == 0 || it.getVersion() == version.number())
                .stream()
                .mapToInt(it -> it.getVersion())
                .findFirst();
    }

    /** A version is stored under the settings of its place in the files, such as the import mode, or before a read-only mode. */
    private void store(Lookups lookups, Line line) {
        Cluster cluster = lookups.cluster();
        Version version = line.version();
        Runnable storing = () -> SchemaCommand.store(
                cluster.registry(),
                name,
                version.source(),
                version.id(),
                version.guid().orElse(null),
                version.number());
        Choice last =
                DeclaredSettings.declared(lookups.files(), "").then(DeclaredSettings.declared(lookups.files(), name));
        if (last.equals(Choice.NONE)) {
            storing.run();
            return;
        }
        RegistryConfig config = DeclaredSettings.read(cluster, name);
        var level = line.own()
                .level()
                .or(() -> line.inherited().level().filter(it -> config.getOwn().getCompatibilityValue() == 0))
                .filter(it -> it.getNumber() != 0 && it != config.getEffective().getCompatibility());
        Optional<RegistryMode> mode = last.mode()
                .map(_ -> line.mode())
                .filter(it -> it != config.getEffective().getMode());
        if (level.isEmpty() && mode.isEmpty()) {
            storing.run();
            return;
        }
        DeclaredSettings.write(cluster, name, new Choice(level, mode, true));
        try {
            storing.run();
        } finally {
            Choice before = Choice.of(config.getOwn());
            DeclaredSettings.write(cluster, name, new Choice(before.level(), before.mode(), true));
        }
    }
}
