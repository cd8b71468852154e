package io.millrace.controller.registry.state;

import io.millrace.common.registry.GlueIds;
import io.millrace.proto.storage.v1.RegistryCounters;
import io.millrace.proto.storage.v1.RegistryRecord;
import io.millrace.proto.storage.v1.StoredReference;
import io.millrace.proto.storage.v1.StoredRegistrySettings;
import io.millrace.proto.storage.v1.StoredSchema;
import io.millrace.proto.storage.v1.StoredVersion;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * All schemas, subjects and settings of the registry. The state is stored in the metadata log, but outside the image, because
 * nodes do not need it. Immutable.
 */
public final class RegistryState {

    /** The state of a new cluster. */
    public static final RegistryState EMPTY = new RegistryState();

    /** An imported ID from here on does not move the counter, so that a single one cannot use up all IDs. */
    private static final int MAX_COUNTED_ID = 1 << 30;

    private record Use(int id, String subject, int version) {}

    private record Guid(String guid, int id) {}

    private record Alias(String guid, String subject, int version) {}

    private record Referrer(String subject, int version, int id) {}

    // The fields change only in a copy that has not been published yet.
    private long revision;
    private long nextId = 1;
    private long bytes;
    private TreePMap<Integer, StoredSchema> schemas = TreePMap.empty();
    private TreePMap<String, TreePMap<Integer, StoredVersion>> subjects = TreePMap.empty();
    private TreePMap<String, StoredRegistrySettings> settings = TreePMap.empty();
    private TreePSet<Use> uses = TreePSet.empty(
            Comparator.comparingInt(Use::id).thenComparing(Use::subject).thenComparingInt(Use::version));
    private TreePSet<Guid> guids =
            TreePSet.empty(Comparator.comparing(Guid::guid).thenComparingInt(Guid::id));
    private TreePSet<Alias> aliases = TreePSet.empty(
            Comparator.comparing(Alias::guid).thenComparing(Alias::subject).thenComparingInt(Alias::version));
    private TreePSet<Referrer> referrers = TreePSet.empty(Comparator.comparing(Referrer::subject)
            .thenComparingInt(Referrer::version)
            .thenComparingInt(Referrer::id));

    private RegistryState() {}

    private RegistryState copy() {
        RegistryState copy = new RegistryState();
        copy.revision = revision;
        copy.nextId = nextId;
        copy.bytes = bytes;
        copy.schemas = schemas;
        copy.subjects = subjects;
        copy.settings = settings;
        copy.uses = uses;
        copy.guids = guids;
        copy.aliases = aliases;
        copy.referrers = referrers;
        return copy;
    }

    /** Returns a number that grows with each change. */
    public long revision() {
        return revision;
    }

    /** Returns the ID of the next new schema, which exceeds the range of {@code int} if there is none left. */
    public long nextId() {
        long id = nextId;
        while (id <= Integer.MAX_VALUE && schemas.containsKey((int) id)) {
            id++;
        }
        return id;
    }

    /** Returns the stored size of all schemas. */
    public long bytes() {
        return bytes;
    }

    public int schemaCount() {
        return schemas.size();
    }

    /** Returns the number of versions of all subjects, including soft-deleted ones. */
    public int versionCount() {
        return uses.size();
    }

    /** Returns the number of aliases of all versions. */
    public int aliasCount() {
        return aliases.size();
    }

    /** Returns the number of subjects with settings of their own, plus one if the registry has some. */
    public int settingsCount() {
        return settings.size();
    }

    public Optional<StoredSchema> schema(int id) {
        return Optional.ofNullable(schemas.get(id));
    }

    /** Returns the schema of a version that this state has. */
    public StoredSchema schemaOf(StoredVersion version) {
        return schema(version.getId()).orElseThrow();
    }

    /** Returns the schema that a stored schema refers to. */
    public StoredSchema schemaOf(StoredReference reference) {
        return schemaOf(version(reference.getSubject(), reference.getVersion()).orElseThrow());
    }

    /** Returns the schemas that a GUID names, as their own, as a {@link GlueIds Glue ID} or as an alias. They differ at most in their formatting. */
    public List<StoredSchema> schemas(String guid) {
        return Stream.concat(
                        Stream.concat(schemasWithOwnGuid(guid).stream(), schemasWithGlueId(guid)),
                        versionsWithAlias(guid)
                                .map(StoredVersion::getId)
                                .distinct()
                                .map(id -> schema(id).orElseThrow()))
                .toList();
    }

    private Stream<StoredSchema> schemasWithGlueId(String id) {
        return GlueIds.guidPrefix(id).stream()
                .flatMap(prefix -> guids.tailSet(new Guid(prefix, 0), true).stream()
                        .takeWhile(entry -> entry.guid().startsWith(prefix)))
                .map(entry -> schema(entry.id()).orElseThrow());
    }

    /** Returns the versions that have a GUID in another registry, including soft-deleted ones. */
    public Stream<StoredVersion> versionsWithAlias(String guid) {
        return aliases.tailSet(new Alias(guid, "", 0), true).stream()
                .takeWhile(alias -> alias.guid().equals(guid))
                .map(alias -> version(alias.subject(), alias.version()).orElseThrow());
    }

    /** Returns the schemas whose content has a GUID, by ID. Only an import can create more than one. */
    public List<StoredSchema> schemasWithOwnGuid(String guid) {
        return guids.subSet(new Guid(guid, 0), true, new Guid(guid, Integer.MAX_VALUE), true).stream()
                .map(entry -> schema(entry.id()).orElseThrow())
                .toList();
    }

    /** Returns the names of all subjects that have versions, including soft-deleted ones, from a name on. */
    public Stream<String> subjectsFrom(String first) {
        return subjects.tailMap(first, true).keySet().stream();
    }

    public int subjectCount() {
        return subjects.size();
    }

    /** Returns all versions of a subject by number, including soft-deleted ones. */
    public NavigableMap<Integer, StoredVersion> versions(String subject) {
        return stored(subject);
    }

    /** Returns the versions of a subject that are not deleted, latest first. */
    public Stream<StoredVersion> liveVersions(String subject) {
        return stored(subject).descendingMap().values().stream().filter(version -> !version.getDeleted());
    }

    /** Returns whether a subject has a version that is not deleted. */
    public boolean isLive(String subject) {
        return liveVersions(subject).findAny().isPresent();
    }

    public Optional<StoredVersion> version(String subject, int number) {
        return Optional.ofNullable(stored(subject).get(number));
    }

    /** Returns the versions that have a schema, including soft-deleted ones. */
    public Stream<StoredVersion> versionsWith(int id) {
        return uses.tailSet(new Use(id, "", 0), true).stream()
                .takeWhile(use -> use.id() == id)
                .map(use -> version(use.subject(), use.version()).orElseThrow());
    }

    /** Returns the IDs of the schemas that refer to a version. */
    public Stream<Integer> referrersOf(StoredVersion version) {
        return referrers
                .subSet(
                        new Referrer(version.getSubject(), version.getVersion(), 0),
                        true,
                        new Referrer(version.getSubject(), version.getVersion(), Integer.MAX_VALUE),
                        true)
                .stream()
                .map(Referrer::id);
    }

    /** Returns the settings that were made for a subject, or for the registry if the subject is empty. */
    public StoredRegistrySettings settings(String subject) {
        StoredRegistrySettings own = settings.get(subject);
        return own != null ? own : unset(subject);
    }

    private static StoredRegistrySettings unset(String subject) {
        return StoredRegistrySettings.newBuilder().setSubject(subject).build();
    }

    private TreePMap<Integer, StoredVersion> stored(String subject) {
        return Objects.requireNonNullElse(subjects.get(subject), TreePMap.empty());
    }

    /** Returns a state whose next IDs are higher by a number. */
    public RegistryState skipIds(long count) {
        RegistryState next = copy();
        next.nextId += count;
        next.revision++;
        return next;
    }

    /**
     * Returns the state after a command's changes, or after the records of a snapshot.
     *
     * @throws IllegalArgumentException if a newer version wrote a record
     */
    public RegistryState apply(List<RegistryRecord> records) {
        if (records.isEmpty()) {
            return this;
        }
        RegistryState next = copy();
        next.revision++;
        records.forEach(next::change);
        return next;
    }

    private void change(RegistryRecord change) {
        switch (change.getRecordCase()) {
            case SCHEMA -> add(change.getSchema());
            case SCHEMA_GONE -> schema(change.getSchemaGone()).ifPresent(this::remove);
            case VERSION -> add(change.getVersion());
            case VERSION_GONE ->
                version(
                                change.getVersionGone().getSubject(),
                                change.getVersionGone().getVersion())
                        .ifPresent(this::remove);
            case SETTINGS -> {
                StoredRegistrySettings own = change.getSettings();
                settings = own.equals(unset(own.getSubject()))
                        ? settings.minus(own.getSubject())
                        : settings.plus(own.getSubject(), own);
            }
            case COUNTERS -> {
                revision = change.getCounters().getRevision();
                nextId = change.getCounters().getNextId();
            }
            case RECORD_NOT_SET ->
                throw new IllegalArgumentException(
                        "a registry record was written by a newer version; upgrade this server");
        }
    }

    private void add(StoredSchema schema) {
        int id = schema.getId();
        if (id < MAX_COUNTED_ID || id == nextId()) {
            nextId = Math.max(nextId, id + 1L);
        }
        schemas = schemas.plus(id, schema);
        bytes += schema.getSerializedSize();
        guids = guids.plus(new Guid(schema.getGuid(), id));
        referrers = referrers.plusAll(references(schema));
    }

    private void remove(StoredSchema schema) {
        schemas = schemas.minus(schema.getId());
        bytes -= schema.getSerializedSize();
        guids = guids.minus(new Guid(schema.getGuid(), schema.getId()));
        referrers = referrers.minusAll(references(schema));
    }

    private static List<Referrer> references(StoredSchema schema) {
        return schema.getReferencesList().stream()
                .map(reference -> new Referrer(reference.getSubject(), reference.getVersion(), schema.getId()))
                .toList();
    }

    private void add(StoredVersion version) {
        version(version.getSubject(), version.getVersion()).ifPresent(old -> aliases = aliases.minusAll(aliases(old)));
        aliases = aliases.plusAll(aliases(version));
        subjects =
                subjects.plus(version.getSubject(), stored(version.getSubject()).plus(version.getVersion(), version));
        uses = uses.plus(use(version));
    }

    private void remove(StoredVersion version) {
        TreePMap<Integer, StoredVersion> rest = stored(version.getSubject()).minus(version.getVersion());
        subjects = rest.isEmpty() ? subjects.minus(version.getSubject()) : subjects.plus(version.getSubject(), rest);
        uses = uses.minus(use(version));
        aliases = aliases.minusAll(aliases(version));
    }

    private static List<Alias> aliases(StoredVersion version) {
        return version.getAliasesList().stream()
                .map(guid -> new Alias(guid, version.getSubject(), version.getVersion()))
                .toList();
    }

    private static Use use(StoredVersion version) {
        return new Use(version.getId(), version.getSubject(), version.getVersion());
    }

    /** Returns the records from which {@link #apply} rebuilds this state. An unused registry has none. */
    public List<RegistryRecord> toRecords() {
        List<RegistryRecord> records = new ArrayList<>();
        forEachRecord(records::add);
        return records;
    }

    /** Builds the records of {@link #toRecords} one at a time. */
    public void forEachRecord(Consumer<RegistryRecord> action) {
        if (revision == 0) {
            return;
        }
        schemas.values()
                .forEach(schema -> action.accept(
                        RegistryRecord.newBuilder().setSchema(schema).build()));
        subjects.values()
                .forEach(versions -> versions.values()
                        .forEach(version -> action.accept(
                                RegistryRecord.newBuilder().setVersion(version).build())));
        settings.values()
                .forEach(own -> action.accept(
                        RegistryRecord.newBuilder().setSettings(own).build()));
        action.accept(RegistryRecord.newBuilder()
                .setCounters(RegistryCounters.newBuilder().setRevision(revision).setNextId(nextId))
                .build());
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof RegistryState that && toRecords().equals(that.toRecords());
    }

    @Override
    public int hashCode() {
        return Objects.hash(revision, nextId, bytes);
    }
}
