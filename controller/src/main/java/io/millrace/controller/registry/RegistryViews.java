package io.millrace.controller.registry;

import io.millrace.controller.registry.state.RegistryState;
import io.millrace.proto.api.v1.DescribeSubjectRequest;
import io.millrace.proto.api.v1.ListSchemaVersionsRequest;
import io.millrace.proto.api.v1.ListSchemaVersionsResponse;
import io.millrace.proto.api.v1.ListSubjectsRequest;
import io.millrace.proto.api.v1.ListSubjectsResponse;
import io.millrace.proto.api.v1.RegisteredSchema;
import io.millrace.proto.api.v1.SchemaReference;
import io.millrace.proto.api.v1.SchemaSource;
import io.millrace.proto.api.v1.SchemaType;
import io.millrace.proto.api.v1.SchemaVersion;
import io.millrace.proto.api.v1.SubjectDescription;
import io.millrace.proto.api.v1.SubjectSummary;
import io.millrace.proto.api.v1.VersionSummary;
import io.millrace.proto.storage.v1.StoredSchema;
import io.millrace.proto.storage.v1.StoredVersion;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Translates the registry's state to the messages of the public API. */
final class RegistryViews {

    private static final int PAGE_SIZE = 2_000;

    /** A page of versions ends once it has this size. */
    private static final int PAGE_BYTES = 1 << 20;

    private RegistryViews() {}

    static SchemaType type(StoredSchema schema) {
        return Objects.requireNonNull(SchemaType.forNumber(schema.getType()));
    }

    static RegisteredSchema schema(StoredSchema schema) {
        SchemaSource.Builder source =
                SchemaSource.newBuilder().setType(type(schema)).setText(schema.getText());
        schema.getReferencesList()
                .forEach(reference -> source.addReferences(SchemaReference.newBuilder()
                        .setName(reference.getName())
                        .setSubject(reference.getSubject())
                        .setVersion(reference.getVersion())));
        return RegisteredSchema.newBuilder()
                .setId(schema.getId())
                .setGuid(schema.getGuid())
                .setSource(source)
                .build();
    }

    static SchemaVersion version(RegistryState state, StoredVersion version) {
        return SchemaVersion.newBuilder()
                .setSubject(version.getSubject())
                .setVersion(version.getVersion())
                .setSchema(schema(state.schemaOf(version)))
                .setDeleted(version.getDeleted())
                .setCreatedMillis(version.getCreatedMillis())
                .addAllReferencedBy(state.referrersOf(version)
                        .filter(id -> state.versionsWith(id).anyMatch(referrer -> !referrer.getDeleted()))
                        .toList())
                .build();
    }

    static ListSubjectsResponse list(RegistryState state, ListSubjectsRequest request) {
        List<String> names = subjects(state, request.getPrefix(), request.getAfter())
                .filter(name -> !name.equals(request.getAfter()))
                .filter(name -> request.getIncludeDeleted() || state.isLive(name))
                .limit(PAGE_SIZE + 1)
                .toList();
        return ListSubjectsResponse.newBuilder()
                .addAllSubjects(names.stream()
                        .limit(PAGE_SIZE)
                        .map(name -> summary(state, name))
                        .toList())
                .setHasMore(names.size() > PAGE_SIZE)
                .build();
    }

    /**
     * Returns a page of versions.
     *
     * @param visible selects the subjects
     * @param shown gives each version its final form
     */
    static ListSchemaVersionsResponse list(
            RegistryState state,
            ListSchemaVersionsRequest request,
            Predicate<String> visible,
            UnaryOperator<SchemaVersion> shown) {
        Iterator<StoredVersion> versions = subjects(state, request.getPrefix(), request.getAfterSubject())
                .filter(visible)
                .flatMap(subject -> listed(state, subject, request))
                .skip(Integer.toUnsignedLong(request.getSkip()))
                .iterator();
        int limit = request.getLimit() > 0 ? Math.min(request.getLimit(), PAGE_SIZE) : PAGE_SIZE;
        ListSchemaVersionsResponse.Builder page = ListSchemaVersionsResponse.newBuilder();
        long bytes = 0;
        while (versions.hasNext() && page.getVersionsCount() < limit && bytes < PAGE_BYTES) {
            SchemaVersion version = shown.apply(version(state, versions.next()));
            page.addVersions(version);
            bytes += version.getSerializedSize();
        }
        return page.setHasMore(versions.hasNext()).build();
    }

    private static Stream<StoredVersion> listed(
            RegistryState state, String subject, ListSchemaVersionsRequest request) {
        NavigableMap<Integer, StoredVersion> all = state.versions(subject);
        if (subject.equals(request.getAfterSubject())) {
            all = all.tailMap(request.getAfterVersion(), false);
        }
        return (request.getLatestOnly() ? all.descendingMap() : all)
                .values().stream()
                        .filter(version -> request.getIncludeDeleted() || !version.getDeleted())
                        .limit(request.getLatestOnly() ? 1 : Long.MAX_VALUE);
    }

    /** Returns the subjects that have a prefix, from a name on. */
    private static Stream<String> subjects(RegistryState state, String prefix, String first) {
        return state.subjectsFrom(first.compareTo(prefix) > 0 ? first : prefix)
                .takeWhile(name -> name.startsWith(prefix));
    }

    static SubjectDescription describe(RegistryState state, DescribeSubjectRequest request) {
        List<StoredVersion> versions = Subjects.versions(state, request.getSubject(), request.getIncludeDeleted());
        return SubjectDescription.newBuilder()
                .setSummary(summary(state, request.getSubject()))
                .addAllVersions(versions.stream()
                        .map(version -> summary(state, version))
                        .toList())
                .build();
    }

    private static SubjectSummary summary(RegistryState state, String subject) {
        StoredVersion latest = state.liveVersions(subject)
                .findFirst()
                .orElseGet(() -> state.versions(subject).lastEntry().getValue());
        return SubjectSummary.newBuilder()
                .setSubject(subject)
                .setLatest(summary(state, latest))
                .setVersionCount((int) state.liveVersions(subject).count())
                .setHighestVersion(state.versions(subject).lastKey())
                .setAliasCount(state.versions(subject).values().stream()
                        .mapToInt(StoredVersion::getAliasesCount)
                        .sum())
                .setSettings(Settings.effective(state, subject))
                .build();
    }

    private static VersionSummary summary(RegistryState state, StoredVersion version) {
        return VersionSummary.newBuilder()
                .setVersion(version.getVersion())
                .setId(version.getId())
                .setType(type(state.schemaOf(version)))
                .setDeleted(version.getDeleted())
                .setCreatedMillis(version.getCreatedMillis())
                .addAllAliases(version.getAliasesList())
                .build();
    }
}
