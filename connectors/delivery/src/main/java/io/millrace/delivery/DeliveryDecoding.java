package io.millrace.delivery;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.SafeText;
import io.millrace.common.schema.Column;
import io.millrace.delivery.destination.PrimaryKey;
import io.millrace.delivery.format.Decoder.NotYetException;
import io.millrace.delivery.format.SchemaDecoder;
import io.millrace.delivery.shard.Target;
import io.millrace.formats.column.SubjectColumns;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.RegistryUnavailableException;
import io.millrace.formats.registry.SchemaLoader;
import io.millrace.formats.schema.InvalidSchemaException;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.SchemaSpec;
import io.millrace.workers.Stall;
import io.millrace.workers.WatchedRegistry;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registry of one version of a delivery, and the columns that its subject gives it. Nothing polls the subject. Before a worker uses
 * a schema for the first time, it asks for the latest version, and if that has changed, its records wait until the engine has replaced
 * it. A record therefore never meets columns that are older than its own schema. In the same way, a record of an earlier version waits
 * until the delivery has columns for the fields that were removed or renamed since. Thread-safe.
 */
final class DeliveryDecoding {

    private static final Logger LOG = LoggerFactory.getLogger(DeliveryDecoding.class);

    /** What a worker depends on: the ID of the subject's version, and the columns. */
    record Revision(int schemaId, List<Column> columns) {
        static final Revision NONE = new Revision(0, List.of());

        static Revision of(SubjectTable table) {
            return new Revision(table.version().id(), table.columns().columns());
        }
    }

    private final Delivery delivery;
    private final WatchedRegistry registry;
    private final TimeSource time;
    private final AtomicBoolean fetching = new AtomicBoolean();

    private volatile @Nullable SubjectTable current;

    /** Why the subject gives no columns. */
    private volatile @Nullable Stall unusable;

    DeliveryDecoding(Delivery delivery, WatchedRegistry registry, TimeSource time) {
        this.delivery = delivery;
        this.registry = registry;
        this.time = time;
    }

    /** Whether a delivery's columns come from a subject. A column list of the same name takes precedence. */
    static boolean followsSubject(Delivery delivery) {
        return delivery.getSpec().hasDecoding()
                && !delivery.getSpec().getSchemaName().isEmpty()
                && !delivery.hasSchema();
    }

    boolean isFor(Delivery other) {
        return delivery.getId().equals(other.getId())
                && delivery.getVersion() == other.getVersion()
                && delivery.getSpec()
                        .getDecoding()
                        .getMessage()
                        .equals(other.getSpec().getDecoding().getMessage())
                && delivery.getSchema().equals(other.getSchema());
    }

    /** Returns the Protobuf message that the subject has given a delivery which names none, once that is known. */
    Optional<String> defaultMessage() {
        return Optional.ofNullable(current)
                .map(SubjectTable::message)
                .filter(message -> !message.isEmpty()
                        && delivery.getSpec().getDecoding().getMessage().isEmpty());
    }

    /** See {@link SubjectTable#notice}. */
    String notice() {
        return Optional.ofNullable(current).map(SubjectTable::notice).orElse("");
    }

    /** Returns the present revision. Returns empty while that is unknown, and fetches it in the background. */
    Optional<Revision> revision(Executor background) {
        SubjectTable known = current;
        if (known != null || !followsSubject(delivery)) {
            return Optional.of(known == null ? Revision.NONE : Revision.of(known));
        }
        if (fetching.compareAndSet(false, true)) {
            background.execute(() -> {
                boolean wasStalled = stall().isPresent();
                try {
                    refresh();
                } catch (NotYetException e) {
                    if (!wasStalled) {
                        LOG.warn("Delivery {} cannot start yet: {}", SafeText.of(delivery.getName()), e.getMessage());
                    }
                } finally {
                    fetching.set(false);
                }
            });
        }
        return Optional.empty();
    }

    /**
     * Returns what the delivery does with records. It blocks only if the subject was never fetched.
     *
     * @param targets builds the target of a delivery that has its columns
     * @throws NotYetException if the registry is unavailable, or the subject gives no columns
     */
    Target target(Function<Delivery, Target> targets) {
        SubjectColumns.Rules rules = SubjectTable.rules(delivery.getSpec());
        if (!followsSubject(delivery)) {
            return decoding(
                    delivery,
                    targets,
                    SchemaDecoder.Reader.fixed(
                            Optional.empty(), delivery.getSpec().getDecoding().getMessage(), rules));
        }
        SubjectTable known = current;
        SubjectTable table = known == null ? refresh() : known;
        SchemaSpec.Builder columns =
                SchemaSpec.newBuilder().setColumns(table.columns().toString());
        return decoding(
                delivery.toBuilder()
                        .setSchema(columns)
                        .setColumnsFromSubject(true)
                        .build(),
                targets,
                new SchemaDecoder.Reader(
                        Optional.of(table.version()),
                        table.message(),
                        rules,
                        writer -> admit(writer, table),
                        new PlainJsonWatch(time, () -> requireCurrent(table))));
    }

    /** Does work outside a worker, and repeats it whenever one of its records has changed the columns. */
    <T> T withTarget(Function<Delivery, Target> targets, Function<Target, T> work) {
        while (true) {
            SubjectTable before = current;
            try {
                return work.apply(target(targets));
            } catch (NotYetException e) {
                if (Objects.equals(before, current)) {
                    throw e;
                }
            }
        }
    }

    private Target decoding(Delivery withColumns, Function<Delivery, Target> targets, SchemaDecoder.Reader reader) {
        Target target = targets.apply(withColumns);
        SchemaDecoder decoder = new SchemaDecoder(registry, time, reader, PrimaryKey.decoding(withColumns));
        return target.decoding(decoder.step(), decoder);
    }

    private void requireCurrent(SubjectTable table) {
        if (!Revision.of(refresh()).equals(Revision.of(table))) {
            throw new NotYetException("the delivery is adopting the columns of another version of its subject");
        }
    }

    /** Only the subject's own versions add columns, so that a stray record cannot change a table. */
    private synchronized void admit(SchemaLoader.Loaded writer, SubjectTable table) throws BadRecordException {
        requireCurrent(table);
        Optional<SubjectTable> wider = table.withFieldsOf(writer.schema());
        boolean isOtherRecord = table.isOtherRecord(writer.schema());
        if (wider.isEmpty() && !isOtherRecord) {
            return;
        }
        String subject = delivery.getSpec().getSchemaName();
        if (registry.isVersion(subject, writer.id())) {
            wider.ifPresent(it -> current = it);
            requireCurrent(table);
        } else if (isOtherRecord) {
            throw new BadRecordException(
                    "its schema " + writer.id() + " is another type of record than that of the subject " + subject
                            + "; deliver it with its own subject");
        }
    }

    private synchronized SubjectTable refresh() {
        String subject = delivery.getSpec().getSchemaName();
        SubjectTable known = current;
        try {
            Optional<Registry.Entry> latest = registry.latest(subject);
            // A delivery whose subject is deleted keeps its columns for as long as it runs.
            if (known == null
                    || (latest.isPresent()
                            && latest.get().id() != known.version().id())) {
                SchemaLoader.Loaded schema = SchemaLoader.load(
                        registry,
                        latest.orElseThrow(() -> failed("there is no schema " + subject + "; let a producer register"
                                + " it, or create it with `millrace schema put`")));
                DeliverySpec.Builder spec = delivery.getSpec().toBuilder();
                defaultMessage().ifPresent(spec.getDecodingBuilder()::setMessage);
                known = SubjectTable.of(spec.build(), schema, registry);
                current = known;
            }
            unusable = null;
            return known;
        } catch (RegistryUnavailableException e) {
            throw new NotYetException(e.getMessage());
        } catch (IllegalArgumentException | InvalidSchemaException e) {
            throw failed("the subject " + subject + " gives no columns: " + e.getMessage());
        }
    }

    private NotYetException failed(String reason) {
        Stall before = unusable;
        unusable = new Stall(Stall.Cause.REGISTRY, before == null ? time.wallMillis() : before.sinceMillis(), reason);
        return new NotYetException(reason);
    }

    /** Returns why records wait for the registry or the subject, or empty if none does. */
    Optional<Stall> stall() {
        return registry.stall().or(() -> Optional.ofNullable(unusable));
    }
}
