package io.millrace.backup.stream;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeader;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.Block;
import io.millrace.common.record.KplAggregate;
import io.millrace.common.record.StoredRecord;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.formats.record.Framing;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.proto.api.v1.ImportedBlock;
import io.millrace.proto.storage.v1.RegistryRecord;
import io.millrace.proto.storage.v1.StoredSchema;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the schema IDs of a backup's records that do not mean the same in the cluster that gets them. Thread-safe. */
final class SchemaCheck {

    private static final int LISTED_IDS = 20;
    private static final Set<ByteBuffer> ID_HEADERS = Set.of(
            StandardCharsets.UTF_8.encode(RecordDecoder.KEY_HEADER),
            StandardCharsets.UTF_8.encode(RecordDecoder.VALUE_HEADER));

    private final BackedUpStream stream;
    private final RegistryState registry;
    private final TargetStream target;
    private final Set<Integer> usedIds = new ConcurrentSkipListSet<>();
    private final Set<String> usedGuids = new ConcurrentSkipListSet<>();

    SchemaCheck(BackedUpStream stream, TargetStream target) {
        this.stream = stream;
        this.target = target;
        registry = stream.registry();
    }

    /** Returns whether the records must be read, because the backup is another cluster's, and one of its schemas differs here. */
    boolean needsRecords() {
        return registry.schemaCount() > 0
                && !target.clusterId().equals(stream.backup().manifest().clusterId())
                && registry.toRecords().stream().anyMatch(this::differs);
    }

    private boolean differs(RegistryRecord record) {
        if (record.hasSchema()) {
            StoredSchema schema = record.getSchema();
            return difference(schema.getId())
                    .or(() -> difference(schema.getGuid()))
                    .isPresent();
        }
        return record.getVersion().getAliasesList().stream()
                .anyMatch(alias -> difference(alias).isPresent());
    }

    /** Notes the IDs in the keys, values, aggregates and headers of a block. */
    void add(ImportedBlock block) {
        for (StoredRecord record : Block.read(block.getBlock().toByteArray())) {
            note(record.key());
            note(record.data());
            KplAggregate.of(record.data()).ifPresent(aggregate -> aggregate.forEach(inner -> note(inner.data())));
            BatchRecord original = record.original();
            if (original != null) {
                for (RecordHeader header : original.headers()) {
                    if (ID_HEADERS.contains(header.name())) {
                        note(header.value());
                    }
                }
            }
        }
    }

    /** An ID that the backup's registry lacks is other binary data, or belongs to another registry. */
    private void note(@Nullable ByteBuffer bytes) {
        Optional.ofNullable(bytes).flatMap(Framing::of).ifPresent(framing -> {
            framing.id().ifPresent(id -> registry.schema(id).ifPresent(schema -> usedIds.add(id)));
            framing.guid()
                    .map(UUID::toString)
                    .filter(guid -> !registry.schemas(guid).isEmpty())
                    .ifPresent(usedGuids::add);
        });
    }

    /** Fails unless each noted ID has the same schema here. */
    void requireSameSchemas() {
        List<String> ids = Stream.concat(
                        usedIds.stream().map(id -> difference(id).map(how -> id + " (" + how + ")")),
                        usedGuids.stream().map(guid -> difference(guid).map(how -> guid + " (" + how + ")")))
                .flatMap(Optional::stream)
                .toList();
        if (!ids.isEmpty()) {
            throw CommandFailure.refused(
                    "The records of stream '" + stream.name()
                            + "' carry schema IDs of another cluster, with which readers here could decode them wrongly: "
                            + String.join(", ", ids.subList(0, Math.min(ids.size(), LISTED_IDS)))
                            + (ids.size() > LISTED_IDS ? " and " + (ids.size() - LISTED_IDS) + " more" : "")
                            + ". Import the missing schemas with 'millrace schema put --import-id' or '--import-guid', or restore into a cluster in which"
                            + " the IDs are free. If the readers use another registry, or the records have no schemas, add --without-schemas.");
        }
    }

    private Optional<String> difference(int id) {
        return difference(registry.schema(id).stream().toList(), () -> target.schemaGuid(id));
    }

    private Optional<String> difference(String guid) {
        return difference(registry.schemas(guid), () -> target.ownGuid(guid));
    }

    /** @param here the GUID of the schema that readers of this cluster would get */
    private static Optional<String> difference(List<StoredSchema> meant, Supplier<Optional<String>> here) {
        try {
            Optional<String> guid = here.get();
            return guid.isEmpty()
                    ? Optional.of("missing")
                    : guid.filter(it -> meant.stream()
                                    .noneMatch(schema ->
                                            it.equals(schema.getGuid()) || it.equals(schema.getNormalizedGuid())))
                            .map(it -> "another schema");
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.ACCESS_DENIED) {
                throw e;
            }
            return Optional.of("needs millrace:DescribeSchema to be compared");
        }
    }
}
