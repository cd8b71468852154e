package io.millrace.mirror.schemas;

import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.Multimap;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.CompatibilityLevel;
import io.millrace.proto.api.v1.DeleteSubjectRequest;
import io.millrace.proto.api.v1.ImportSchemaGuidRequest;
import io.millrace.proto.api.v1.RegisterSchemaRequest;
import io.millrace.proto.api.v1.RegisteredSchema;
import io.millrace.proto.api.v1.RegistryMode;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.RegistrySettings;
import io.millrace.proto.api.v1.SchemaSource;
import io.millrace.proto.api.v1.UpdateRegistryConfigRequest;
import io.millrace.proto.api.v1.VersionSummary;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Copies schemas with their IDs, GUIDs, versions and compatibility levels. It never replaces a schema, and finishes what an interrupted
 * copy has left. An instance serves one pass, on one thread.
 */
public final class SchemaCopy {
    private final SourceRegistry source;
    private final ClusterSource destination;
    private final ClusterCalls calls;
    private final Set<String> visited = new HashSet<>();
    private final Set<String> importing = new TreeSet<>();
    private final Multimap<String, Map.Entry<Integer, String>> aliases = LinkedListMultimap.create();
    private final Deque<DeleteSubjectRequest> deletions = new ArrayDeque<>();
    private final List<String> problems = new ArrayList<>();

    public SchemaCopy(SourceRegistry source, ClusterCalls destination) {
        this.source = source;
        this.destination = new ClusterSource(destination);
        calls = destination;
    }

    /** Copies subjects and those that they refer to. Returns a sentence for each that has failed; a transient failure is thrown. */
    public List<String> copy(List<String> subjects) {
        return copy(subjects, any -> true);
    }

    /** @param levels selects the subjects whose levels are copied; the empty one stands for the registry */
    List<String> copy(List<String> subjects, Predicate<String> levels) {
        subjects.forEach(subject -> attempt(subject, () -> copyVersions(subject, Integer.MAX_VALUE)));
        // A cluster that rejects aliases still gets all versions, which other records name by their IDs.
        aliases.asMap()
                .forEach((subject, all) ->
                        attempt(subject, () -> all.forEach(it -> copyAlias(subject, it.getKey(), it.getValue()))));
        importing.addAll(subjects);
        if (!subjects.isEmpty()) {
            importing.add("");
        }
        importing.forEach(subject -> attempt(subject, () -> configure(subject, levels.test(subject))));
        // A version can be deleted only after those that refer to it.
        deletions.forEach(deletion -> attempt(
                deletion.getSubject(), () -> calls.call(RegistryServiceGrpc.getDeleteSubjectMethod(), deletion)));
        return problems;
    }

    private void copyVersions(String subject, int last) {
        Map<Integer, VersionSummary> stored = destination.versions(subject).stream()
                .collect(Collectors.toMap(VersionSummary::getVersion, version -> version));
        for (VersionSummary version : source.versions(subject)) {
            int number = version.getVersion();
            if (number > last || !visited.add(number + " " + subject)) {
                continue;
            }
            SchemaSource schema = source.schema(subject, number);
            schema.getReferencesList()
                    .forEach(reference -> copyVersions(reference.getSubject(), reference.getVersion()));
            VersionSummary present = stored.get(number);
            // The destination decides whether a text that is formatted differently is the same schema.
            if (present == null
                    || present.getId() != version.getId()
                    || !schema.equals(destination.schema(subject, number))) {
                if ((present == null || present.getDeleted()) && importing.add(subject)) {
                    update(
                            subject,
                            UpdateRegistryConfigRequest.newBuilder()
                                    .setMode(RegistryMode.REGISTRY_MODE_IMPORT)
                                    .setForce(true));
                }
                calls.call(
                        RegistryServiceGrpc.getRegisterSchemaMethod(),
                        RegisterSchemaRequest.newBuilder()
                                .setSubject(subject)
                                .setSource(schema)
                                .setId(version.getId())
                                .setVersion(number)
                                .build());
            }
            version.getAliasesList().stream()
                    .filter(guid -> present == null || !present.getAliasesList().contains(guid))
                    .forEach(guid -> aliases.put(subject, Map.entry(number, guid)));
            if (version.getDeleted() && (present == null || !present.getDeleted())) {
                deletions.push(DeleteSubjectRequest.newBuilder()
                        .setSubject(subject)
                        .setVersion(number)
                        .build());
            }
        }
    }

    private void copyAlias(String subject, int version, String guid) {
        RegisteredSchema stored = destination.registered(subject, version);
        // A schema's own GUID needs neither the permission nor the feature level of an alias.
        if (!stored.getGuid().equals(guid)) {
            calls.call(
                    RegistryServiceGrpc.getImportSchemaGuidMethod(),
                    ImportSchemaGuidRequest.newBuilder()
                            .setSubject(subject)
                            .setSource(stored.getSource())
                            .setVersion(version)
                            .setGuid(guid)
                            .build());
        }
    }

    private void configure(String subject, boolean copiesLevel) {
        RegistrySettings own = destination.settings(subject);
        if (!subject.isEmpty() && own.getMode() == RegistryMode.REGISTRY_MODE_IMPORT) {
            update(subject, UpdateRegistryConfigRequest.newBuilder().setMode(RegistryMode.REGISTRY_MODE_UNSPECIFIED));
        }
        CompatibilityLevel level = source.compatibility(subject);
        // The level of the registry also applies to the destination's other subjects, so one that was chosen there
        // stays.
        if (copiesLevel
                && level != own.getCompatibility()
                && (!subject.isEmpty()
                        || own.getCompatibility() == CompatibilityLevel.COMPATIBILITY_LEVEL_UNSPECIFIED)) {
            update(subject, UpdateRegistryConfigRequest.newBuilder().setCompatibility(level));
        }
    }

    private void update(String subject, UpdateRegistryConfigRequest.Builder request) {
        calls.call(
                RegistryServiceGrpc.getUpdateRegistryConfigMethod(),
                request.setSubject(subject).build());
    }

    private void attempt(String subject, Runnable step) {
        try {
            step.run();
        } catch (MillraceException e) {
            if (ClusterCalls.isTransient(e)) {
                throw e;
            }
            problems.add((subject.isEmpty() ? "The registry's compatibility level" : "The schema " + subject)
                    + " cannot be copied: " + e.getMessage());
        }
    }
}
