package io.millrace.controller.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.registry.RegistryError;
import io.millrace.controller.registry.SchemaCompiler.Candidate;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.formats.compatibility.Compatibility;
import io.millrace.formats.compatibility.Side;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.ProtobufSchema;
import io.millrace.proto.api.v1.CheckSchemaRequest;
import io.millrace.proto.api.v1.CheckSchemaResponse;
import io.millrace.proto.api.v1.CompatibilityLevel;
import io.millrace.proto.api.v1.FindSchemaVersionRequest;
import io.millrace.proto.api.v1.ImportSchemaGuidRequest;
import io.millrace.proto.api.v1.RegisterSchemaRequest;
import io.millrace.proto.api.v1.RegistryMode;
import io.millrace.proto.api.v1.RegistrySettings;
import io.millrace.proto.api.v1.SchemaVersion;
import io.millrace.proto.storage.v1.RegistryRecord;
import io.millrace.proto.storage.v1.StoredSchema;
import io.millrace.proto.storage.v1.StoredVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Decides whether a schema is new to a subject, whether it is compatible, and which ID it gets. Not thread-safe. */
final class Registrations {

    /** After this time, a check does not go on to a further version. */
    private static final Duration MAX_CHECK_TIME = Duration.ofSeconds(10);

    private static final int MAX_PROBLEMS_IN_MESSAGE = 5;

    /** The message travels twice in the trailers of a call, which are limited to 8 KiB. */
    private static final int MAX_MESSAGE_BYTES = 1500;

    private final SchemaCompiler compiler;
    private final TimeSource time;

    Registrations(SchemaCompiler compiler, TimeSource time) {
        this.compiler = compiler;
        this.time = time;
    }

    /** Returns the version that a registration would find, without any check of compatibility. */
    Optional<SchemaVersion> registered(RegistryState state, RegisterSchemaRequest request) {
        return existing(state, request, candidate(state, request));
    }

    private Candidate candidate(RegistryState state, RegisterSchemaRequest request) {
        Subjects.validate(request.getSubject());
        if (request.getId() < 0 || request.getVersion() < 0) {
            throw RegistryError.INVALID_VERSION.exception("IDs and versions cannot exceed " + Integer.MAX_VALUE + ".");
        }
        return compiler.compile(state, request.getSource(), normalizes(state, request));
    }

    private static boolean imports(RegistryState state, RegisterSchemaRequest request) {
        return Settings.effective(state, request.getSubject()).getMode() == RegistryMode.REGISTRY_MODE_IMPORT;
    }

    private static boolean normalizes(RegistryState state, RegisterSchemaRequest request) {
        return request.getNormalize()
                || (Settings.effective(state, request.getSubject()).getNormalize() && !imports(state, request));
    }

    private Optional<SchemaVersion> existing(RegistryState state, RegisterSchemaRequest request, Candidate candidate) {
        return matches(state, request.getSubject(), candidate, normalizes(state, request))
                .filter(version -> !version.getDeleted() || (imports(state, request) && request.getVersion() != 0))
                .filter(version -> request.getId() == 0 || request.getId() == version.getId())
                .filter(version -> request.getVersion() == 0 || request.getVersion() == version.getVersion())
                .findFirst()
                .map(version -> RegistryViews.version(state, version));
    }

    Decision<SchemaVersion> register(RegistryState state, RegisterSchemaRequest request) {
        Candidate candidate = candidate(state, request);
        Optional<SchemaVersion> existing = existing(state, request, candidate);
        if (existing.isPresent()) {
            return new Decision<>(List.of(), existing.get());
        }
        String subject = request.getSubject();
        RegistrySettings settings = Settings.effective(state, subject);
        boolean importing = imports(state, request);
        Settings.requireWritable(state, subject);
        int number = versionNumber(state, request, importing);
        int id = importing ? importedId(state, request, candidate) : id(state, request, candidate);
        if (!importing) {
            compiler.validate(state, candidate);
            requireCompatible(state, subject, candidate, settings.getCompatibility());
        }
        List<RegistryRecord> records = added(state, subject, number, candidate, id);
        return new Decision<>(
                records,
                RegistryViews.version(state.apply(records), records.getLast().getVersion()));
    }

    Decision<SchemaVersion> importGuid(RegistryState state, ImportSchemaGuidRequest request) {
        String subject = request.getSubject();
        Subjects.validate(subject);
        String guid = Aliases.parse(request.getGuid());
        if (request.getVersion() < 0) {
            throw RegistryError.INVALID_VERSION.exception("Versions cannot exceed " + Integer.MAX_VALUE + ".");
        }
        Candidate candidate = compiler.compile(state, request.getSource(), false);
        Optional<StoredVersion> existing = matches(state, subject, candidate, true)
                .filter(version -> request.getVersion() == 0
                        ? !version.getDeleted()
                        : request.getVersion() == version.getVersion())
                .findFirst();
        List<RegistryRecord> records = new ArrayList<>();
        if (existing.isEmpty()) {
            RegisterSchemaRequest plain = RegisterSchemaRequest.newBuilder()
                    .setSubject(subject)
                    .setVersion(request.getVersion())
                    .build();
            records.addAll(
                    added(state, subject, versionNumber(state, plain, true), candidate, id(state, plain, candidate)));
        }
        StoredVersion before = existing.orElseGet(() -> records.getLast().getVersion());
        RegistryState stored = state.apply(records);
        StoredVersion after = Aliases.add(stored, before, guid);
        if (!after.equals(before)) {
            records.add(RegistryRecord.newBuilder().setVersion(after).build());
        }
        if (!records.isEmpty()) {
            Settings.requireWritable(state, subject);
        }
        return new Decision<>(records, RegistryViews.version(stored, after));
    }

    /** Returns the changes that add a version. The last one is that version. */
    private List<RegistryRecord> added(RegistryState state, String subject, int number, Candidate candidate, int id) {
        List<RegistryRecord> records = new ArrayList<>();
        if (state.schema(id).isEmpty()) {
            records.addAll(Aliases.release(state, candidate.stored()));
            records.add(RegistryRecord.newBuilder()
                    .setSchema(candidate.stored().toBuilder().setId(id))
                    .build());
        }
        StoredVersion version = StoredVersion.newBuilder()
                .setSubject(subject)
                .setVersion(number)
                .setId(id)
                .setCreatedMillis(time.wallMillis())
                .build();
        records.add(RegistryRecord.newBuilder().setVersion(version).build());
        return records;
    }

    StoredVersion find(RegistryState state, FindSchemaVersionRequest request) {
        String subject = request.getSubject();
        var unused = Subjects.version(state, subject, Subjects.LATEST, request.getIncludeDeleted());
        boolean normalize =
                request.getNormalize() || Settings.effective(state, subject).getNormalize();
        Candidate candidate = compiler.compile(state, request.getSource(), normalize);
        return matches(state, subject, candidate, normalize)
                .filter(version -> request.getIncludeDeleted() || !version.getDeleted())
                .findFirst()
                .orElseThrow(() -> RegistryError.SCHEMA_NOT_FOUND.exception(
                        "Schema not found in subject '" + subject + "'. Register it first."));
    }

    CheckSchemaResponse check(RegistryState state, CheckSchemaRequest request) {
        String subject = request.getSubject();
        Subjects.validate(subject);
        RegistrySettings settings = Settings.effective(state, subject);
        CompatibilityLevel level = settings.getCompatibility();
        boolean normalize = request.getNormalize() || settings.getNormalize();
        Candidate candidate = compiler.compile(state, request.getSource(), normalize);
        boolean registered = matches(state, subject, candidate, normalize).anyMatch(version -> !version.getDeleted());
        if (!registered) {
            compiler.validate(state, candidate);
        }
        List<StoredVersion> against;
        if (request.hasVersion() && (request.getVersion() != Subjects.LATEST || state.isLive(subject))) {
            against = List.of(Subjects.version(state, subject, request.getVersion(), false));
        } else if (registered) {
            against = List.of();
        } else {
            against = versionsToCheck(state, subject, level);
        }
        return CheckSchemaResponse.newBuilder()
                .setLevel(level)
                .addAllProblems(problems(state, candidate, level, against))
                .build();
    }

    /** Returns the versions of a subject that have a schema, latest first. */
    private Stream<StoredVersion> matches(RegistryState state, String subject, Candidate candidate, boolean normalize) {
        StoredSchema wanted = candidate.stored();
        Collection<StoredVersion> versions =
                state.versions(subject).descendingMap().values();
        List<StoredVersion> equal = versions.stream()
                .filter(version -> {
                    StoredSchema schema = state.schemaOf(version);
                    return schema.getGuid().equals(wanted.getGuid())
                            || (normalize && schema.getNormalizedGuid().equals(wanted.getNormalizedGuid()));
                })
                .toList();
        Optional<String> compiled = equal.isEmpty() ? compiledText(candidate.parsed()) : Optional.empty();
        if (compiled.isEmpty()) {
            return equal.stream();
        }
        // A serializer sends the descriptor of a file whose text was registered, with its options in another form.
        long start = time.monotonicNanos();
        return versions.stream()
                .takeWhile(version -> time.monotonicNanos() - start <= MAX_CHECK_TIME.toNanos())
                .filter(version -> {
                    StoredSchema schema = state.schemaOf(version);
                    compiler.trim();
                    return Set.copyOf(schema.getReferencesList()).equals(Set.copyOf(wanted.getReferencesList()))
                            && compiled.equals(compiledText(compiler.parsed(state, schema)));
                });
    }

    private static Optional<String> compiledText(ParsedSchema schema) {
        return schema instanceof ProtobufSchema protobuf ? protobuf.compiledText() : Optional.empty();
    }

    private static int versionNumber(RegistryState state, RegisterSchemaRequest request, boolean importing) {
        NavigableMap<Integer, StoredVersion> versions = state.versions(request.getSubject());
        int last = versions.isEmpty() ? 0 : versions.lastKey();
        if (versions.size() >= RegistryLimits.MAX_VERSIONS_PER_SUBJECT || last == Integer.MAX_VALUE) {
            throw new MillraceException(
                    ErrorCode.LIMIT_EXCEEDED,
                    "Subject " + request.getSubject() + " cannot have more versions. Delete some permanently.");
        }
        int wanted = request.getVersion();
        if (versions.containsKey(wanted)) {
            throw RegistryError.OPERATION_NOT_PERMITTED.exception(
                    "Subject " + request.getSubject() + " already has another schema or ID as version " + wanted + ".");
        }
        if (wanted != 0 && wanted != last + 1 && !importing) {
            throw notImporting(request, "version " + wanted);
        }
        return wanted == 0 ? last + 1 : wanted;
    }

    private static int id(RegistryState state, RegisterSchemaRequest request, Candidate candidate) {
        Optional<Integer> known = state.schemasWithOwnGuid(candidate.stored().getGuid()).stream()
                .map(StoredSchema::getId)
                .filter(id -> request.getId() == 0 || request.getId() == id)
                .findFirst();
        if (known.isPresent()) {
            return known.get();
        }
        if (request.getId() != 0) {
            throw notImporting(request, "ID " + request.getId());
        }
        if (state.nextId() > Integer.MAX_VALUE) {
            throw new MillraceException(ErrorCode.LIMIT_EXCEEDED, "The schema registry has used all of its IDs.");
        }
        return (int) state.nextId();
    }

    private static int importedId(RegistryState state, RegisterSchemaRequest request, Candidate candidate) {
        if (request.getId() == 0) {
            throw RegistryError.OPERATION_NOT_PERMITTED.exception(
                    "Subject " + request.getSubject()
                            + " is in import mode, so a new schema needs an ID. Set the mode to READWRITE when the import is done.");
        }
        if (state.schema(request.getId())
                .filter(schema ->
                        !schema.getNormalizedGuid().equals(candidate.stored().getNormalizedGuid()))
                .isPresent()) {
            throw RegistryError.OPERATION_NOT_PERMITTED.exception(
                    "ID " + request.getId()
                            + " belongs to another schema. Import before you register anything else, or delete that schema permanently.");
        }
        return request.getId();
    }

    private static MillraceException notImporting(RegisterSchemaRequest request, String choice) {
        return RegistryError.OPERATION_NOT_PERMITTED.exception("Subject " + request.getSubject()
                + " is not in import mode, so the request cannot choose " + choice + ". Set the mode to IMPORT first.");
    }

    private void requireCompatible(RegistryState state, String subject, Candidate candidate, CompatibilityLevel level) {
        List<String> problems = problems(state, candidate, level, versionsToCheck(state, subject, level));
        if (problems.isEmpty()) {
            return;
        }
        int shown = Math.min(problems.size(), MAX_PROBLEMS_IN_MESSAGE);
        String message = "The schema is incompatible with subject " + subject + ", whose level is "
                + level.name().substring("COMPATIBILITY_LEVEL_".length()) + ". "
                + String.join(" ", problems.subList(0, shown));
        byte[] bytes = message.getBytes(UTF_8);
        boolean cut = bytes.length > MAX_MESSAGE_BYTES;
        throw RegistryError.INCOMPATIBLE_SCHEMA.exception(
                (cut ? new String(bytes, 0, MAX_MESSAGE_BYTES, UTF_8) + "..." : message)
                        + (cut || shown < problems.size() ? " Run `millrace schema check` for the full list." : ""));
    }

    private static List<StoredVersion> versionsToCheck(RegistryState state, String subject, CompatibilityLevel level) {
        return state.liveVersions(subject)
                .limit(level.name().endsWith("_TRANSITIVE") ? Long.MAX_VALUE : 1)
                .toList();
    }

    /** Returns the problems with the first of the versions that has any. */
    private List<String> problems(
            RegistryState state, Candidate candidate, CompatibilityLevel level, List<StoredVersion> versions) {
        if (level == CompatibilityLevel.COMPATIBILITY_LEVEL_NONE) {
            return List.of();
        }
        long start = time.monotonicNanos();
        Side fresh = new Side("the new schema", candidate.parsed());
        for (StoredVersion version : versions) {
            if (time.monotonicNanos() - start > MAX_CHECK_TIME.toNanos()) {
                throw new MillraceException(
                        ErrorCode.LIMIT_EXCEEDED,
                        "Checking all versions of subject " + version.getSubject()
                                + " takes too long. Delete old versions, or use a level that is not transitive.");
            }
            compiler.trim();
            Side old = side(state, version);
            List<String> problems = problems(fresh, old, level);
            if (problems.isEmpty()) {
                continue;
            }
            // An import, another level or earlier rules may have left a history that no schema can continue.
            StoredVersion latest = versions.getFirst();
            if (!version.equals(latest)
                    && !problems(side(state, latest), old, level).isEmpty()) {
                problems.addFirst("Version " + latest.getVersion() + " is already incompatible with " + old.name()
                        + ". To go on from the latest version, use a level that is not transitive, or delete "
                        + old.name() + " softly, which keeps its records readable.");
            }
            return problems;
        }
        return List.of();
    }

    private Side side(RegistryState state, StoredVersion version) {
        return new Side("version " + version.getVersion(), compiler.parsed(state, state.schemaOf(version)));
    }

    private static List<String> problems(Side later, Side earlier, CompatibilityLevel level) {
        List<String> problems = new ArrayList<>();
        if (!level.name().contains("FORWARD")) {
            problems.addAll(Compatibility.problems(later, earlier));
        }
        if (!level.name().contains("BACKWARD")) {
            problems.addAll(Compatibility.problems(earlier, later));
        }
        return problems;
    }
}
