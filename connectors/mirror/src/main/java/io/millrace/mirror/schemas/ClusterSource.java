package io.millrace.mirror.schemas;

import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.CompatibilityLevel;
import io.millrace.proto.api.v1.DescribeSubjectRequest;
import io.millrace.proto.api.v1.GetRegistryConfigRequest;
import io.millrace.proto.api.v1.GetSchemaVersionRequest;
import io.millrace.proto.api.v1.ListSubjectsRequest;
import io.millrace.proto.api.v1.ListSubjectsResponse;
import io.millrace.proto.api.v1.RegisteredSchema;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.RegistrySettings;
import io.millrace.proto.api.v1.SchemaSource;
import io.millrace.proto.api.v1.SubjectDescription;
import io.millrace.proto.api.v1.SubjectSummary;
import io.millrace.proto.api.v1.VersionSummary;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** The schema registry of a Millrace cluster. Thread-safe. */
public record ClusterSource(ClusterCalls calls) implements SourceRegistry {
    @Override
    public List<String> subjects() {
        return List.copyOf(summaries().keySet());
    }

    /** Returns the ID of each subject's latest version. */
    IntStream latestIds() {
        return summaries().values().stream()
                .mapToInt(subject -> subject.getLatest().getId());
    }

    /** Returns what is equal for a subject and its copy, with one call for thousands of them. */
    NavigableMap<String, SubjectSummary> summaries() {
        NavigableMap<String, SubjectSummary> summaries = new TreeMap<>();
        ListSubjectsResponse page;
        do {
            page = calls.call(
                    RegistryServiceGrpc.getListSubjectsMethod(),
                    ListSubjectsRequest.newBuilder()
                            .setIncludeDeleted(true)
                            .setAfter(summaries.isEmpty() ? "" : summaries.lastKey())
                            .build());
            page.getSubjectsList()
                    .forEach(subject -> summaries.put(
                            subject.getSubject(),
                            subject.toBuilder()
                                    .setLatest(subject.getLatest().toBuilder().clearCreatedMillis())
                                    .build()));
        } while (page.getHasMore());
        return summaries;
    }

    @Override
    public List<VersionSummary> versions(String subject) {
        return calls.find(
                        RegistryServiceGrpc.getDescribeSubjectMethod(),
                        DescribeSubjectRequest.newBuilder()
                                .setSubject(subject)
                                .setIncludeDeleted(true)
                                .build())
                .map(SubjectDescription::getVersionsList)
                .orElse(List.of());
    }

    @Override
    public SchemaSource schema(String subject, int version) {
        return registered(subject, version).getSource();
    }

    RegisteredSchema registered(String subject, int version) {
        return calls.call(
                        RegistryServiceGrpc.getGetSchemaVersionMethod(),
                        GetSchemaVersionRequest.newBuilder()
                                .setSubject(subject)
                                .setVersion(version)
                                .setIncludeDeleted(true)
                                .build())
                .getSchema();
    }

    @Override
    public CompatibilityLevel compatibility(String subject) {
        return settings(subject).getCompatibility();
    }

    RegistrySettings settings(String subject) {
        return calls.call(
                        RegistryServiceGrpc.getGetRegistryConfigMethod(),
                        GetRegistryConfigRequest.newBuilder()
                                .setSubject(subject)
                                .build())
                .getOwn();
    }
}
