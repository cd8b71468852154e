package io.millrace.delivery.destination.postgres;

import io.millrace.client.KeyFormat;
import io.millrace.common.schema.ColumnType;
import io.millrace.delivery.destination.Positions;
import io.millrace.delivery.destination.PrimaryKey;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.format.DocumentLines;
import io.millrace.delivery.format.Failure;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.Receipt;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.format.RecordOrigin;
import io.millrace.delivery.format.RetryCommit;
import io.millrace.delivery.format.UndeliveredLine;
import io.millrace.formats.value.TombstoneKeys;
import io.millrace.workers.http.EndpointCaller;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/** Loads each batch in one transaction together with its row in the {@link Ledger}. */
final class PostgresRecipient implements Recipient {

    private static final long MAX_BYTES = 64L << 20;

    /** The next batch grows while one is loaded, and reading pauses for a while whenever it is full. */
    private static final int MAX_RECORDS = 100_000;

    private static final String REJECTED_BEFORE = "the change was rejected when its batch was first loaded, and is not"
            + " applied now because later changes have been";

    private static final String FAILED_BEFORE = "the record failed when its batch was first loaded, and would fit now;"
            + " run `millrace delivery retry-errors`";

    /** How the table follows the schema. */
    enum Changes {
        NONE,
        ADD_COLUMNS,
        ADD_AND_WIDEN_COLUMNS,
        /** Also stores no value that a column would change. With the others, such values are stored and counted. */
        KEEP_EXACT
    }

    /** The reasons for the rejected rows of a batch, and the {@linkplain Receipt#losses losses} of the others. */
    private record Loaded(Map<Row, String> rejected, Map<String, Integer> losses, Optional<RetryCommit> retry) {}

    private final String delivery;
    private final Database database;
    private final Layout layout;
    private final RowEncoder encoder;
    private final Ledger ledger;
    private final TableEvolution evolution;
    private final boolean widensColumns;
    private final boolean isExact;

    /** Whether the table may lack columns that a subject has gained. */
    private volatile boolean addsColumns;

    PostgresRecipient(String delivery, Database database, Layout layout) {
        this(delivery, database, layout, Changes.NONE);
    }

    PostgresRecipient(String delivery, Database database, Layout layout, Changes changes) {
        this(delivery, database, layout, changes, new TombstoneKeys(KeyFormat.AUTO, false, PrimaryKey.FORMAT_OPTION));
    }

    PostgresRecipient(String delivery, Database database, Layout layout, Changes changes, TombstoneKeys tombstones) {
        this.addsColumns = changes != Changes.NONE;
        this.widensColumns = changes == Changes.ADD_AND_WIDEN_COLUMNS || changes == Changes.KEEP_EXACT;
        this.isExact = changes == Changes.KEEP_EXACT;
        this.delivery = delivery;
        this.database = database;
        this.layout = layout;
        this.encoder = new RowEncoder(layout, tombstones);
        this.ledger = new Ledger(layout.table());
        this.evolution = new TableEvolution(delivery, layout, ledger);
    }

    @Override
    public Optional<PayloadFormat> payloads() {
        return Optional.of(encoder);
    }

    @Override
    public Optional<String> reasonAgainstRetries() {
        return layout.isKeyed() ? Optional.of(PrimaryKey.NO_RETRIES) : Optional.empty();
    }

    @Override
    public RecordFormat format() {
        return RecordFormat.DOCUMENT;
    }

    @Override
    public long maxBytes() {
        return MAX_BYTES;
    }

    @Override
    public int maxRecords() {
        return MAX_RECORDS;
    }

    @Override
    public boolean isAllOrNothing() {
        return false;
    }

    @Override
    public boolean tracksDeadLetters() {
        return true;
    }

    @Override
    public boolean needsAuthorOfErrors() {
        return true;
    }

    /** Creates the missing tables, and tries the statements of a load without storing anything. */
    @Override
    public void check(EndpointCaller caller) {
        try {
            var unused = database.transact(caller, connection -> {
                // Several servers check a delivery at once, and concurrent CREATE statements fail.
                Database.execute(connection, "SELECT pg_advisory_xact_lock(hashtext('millrace_batches'))");
                layout.table().createIfMissing(connection, Table.columnDefinitions(layout));
                ledger.createIfMissing(connection);
                if (addsColumns) {
                    evolution.addColumns(connection);
                }
                Savepoint created = connection.setSavepoint();
                var unusedClaim = ledger.claim(
                        connection,
                        "check",
                        delivery,
                        List.of(""),
                        OptionalLong.empty(),
                        new Source("check", false, List.of()));
                ledger.finish(connection, "check", Set.of());
                new Loader(connection, layout).probe();
                connection.rollback(created);
                return true;
            });
        } catch (EndpointException e) {
            throw new IllegalArgumentException(String.valueOf(e.getMessage()), e);
        }
    }

    /** The rows were encoded as they were read. */
    @Override
    public ObjectBytes encode(Batch batch, long nowMillis) {
        return batch.lines();
    }

    @Override
    public Receipt send(EndpointCalls calls, Batch batch, ObjectBytes body, LongSupplier clock) {
        List<Row> rows = Row.list(body);
        if (addsColumns || widensColumns) {
            // In a transaction of its own, so that the table is not locked during the load.
            addsColumns = database.transact(calls, connection -> {
                if (addsColumns) {
                    evolution.addColumns(connection);
                }
                if (widensColumns) {
                    evolution.widenColumns(connection, rows);
                }
                return false;
            });
        }
        Loaded loaded = database.transact(
                calls, connection -> load(connection, advanced(connection, batch, clock), rows, clock));
        Map<Row, String> rejected = loaded.rejected();
        ObjectBytes lines = new ObjectBytes();
        for (Row row : rejected.isEmpty() ? List.<Row>of() : rows) {
            String reason = rejected.get(row);
            if (reason != null) {
                writeError(
                        lines, row, new Failure(batch.attempt(), "PostgreSQL.RowRejected", reason, clock.getAsLong()));
            }
        }
        return new Receipt(new ObjectBytes(), lines, rejected.size(), "", loaded.losses(), loaded.retry());
    }

    @Override
    public Set<String> findAccepted(EndpointCalls calls, Source source) {
        return database.transact(calls, connection -> ledger.loadedDeadLetters(connection, delivery, source));
    }

    @Override
    public void fence(EndpointCalls calls, String batchId, Source source) {
        if (layout.isKeyed() || !source.deadLetters().isEmpty()) {
            var unused = database.transact(calls, connection -> {
                ledger.addEmpty(connection, batchId, delivery, source);
                return true;
            });
        }
    }

    @Override
    public boolean keepsPositions() {
        return true;
    }

    @Override
    public Positions positions(EndpointCalls calls, String deliveryId, Set<Integer> shards) {
        return database.transact(
                calls, connection -> ledger.positions(deliveryId).read(connection, shards));
    }

    @Override
    public void pass(EndpointCalls calls, Source source) {
        if (source.advance().isPresent()) {
            var unused = database.transact(calls, connection -> advance(connection, source));
        }
    }

    private boolean advance(Connection connection, Source source) throws SQLException {
        return source.advance().isPresent()
                && ledger.positions(source.deliveryId())
                        .advance(connection, source.advance().get());
    }

    /**
     * Moves the position past a batch. If the database has lost the batch and has been sent its records again in others, the result
     * is a batch whose records are looked up one by one.
     */
    private Batch advanced(Connection connection, Batch batch, LongSupplier clock) throws SQLException {
        boolean isPassed = advance(connection, batch.source());
        return isPassed && !batch.source().isClusterRestored() && !ledger.has(connection, batch.id())
                ? new Batch(
                        batch.id(),
                        batch.options(),
                        batch.lines(),
                        batch.attempt(),
                        OptionalLong.of(clock.getAsLong()),
                        batch.source())
                : batch;
    }

    private Loaded load(Connection connection, Batch batch, List<Row> rows, LongSupplier clock)
            throws SQLException, IOException {
        List<String> ids = ids(rows);
        Source source = batch.source();
        Ledger.Claim claim = ledger.claim(connection, batch.id(), delivery, ids, batch.sentSince(), source);
        Set<String> missing = new HashSet<>(claim.missing().orElse(Set.of()));
        missing.addAll(claim.deadLetters());
        List<Row> due = rows;
        List<Row> tried = List.of();
        Map<Row, String> rejected = new HashMap<>();
        if (claim.missing().isPresent() || source.isRetry()) {
            due = new ArrayList<>();
            tried = new ArrayList<>();
            for (int i = 0; i < rows.size(); i++) {
                String id = ids.get(i);
                if (claim.isMissing(id)) {
                    due.add(rows.get(i));
                    if (i < claim.tried()) {
                        tried.add(rows.get(i));
                    }
                    missing.remove(id);
                }
                missing.remove(DocumentLines.recordId(id));
            }
            if (!layout.isKeyed()) {
                for (Source each : source.withAuthor()) {
                    Set<Row> present = present(connection, each, due);
                    due.removeIf(present::contains);
                    tried.removeIf(present::contains);
                }
            }
            if (layout.isKeyed() || (!source.isRetry() && batch.sentSince().isEmpty())) {
                rejected.putAll(rejectAgain(connection, tried));
                due.subList(0, tried.size()).clear();
                tried.clear();
            }
        }
        Loaded loaded = apply(connection, due);
        rejected.putAll(loaded.rejected());
        List<Row> loadedLater =
                tried.stream().filter(row -> !rejected.containsKey(row)).toList();
        for (Source each : source.withAuthor()) {
            ledger.addLoadedLater(connection, each, loadedLater);
        }
        rejected.keySet().forEach(row -> missing.add(row.origin().id()));
        ledger.finish(connection, batch.id(), missing);
        if (!source.isRetry()) {
            return new Loaded(rejected, loaded.losses(), Optional.empty());
        }
        // A commit without rows is not counted, because its loss would be none.
        Optional<String> text = Optional.of(due.size() - loaded.rejected().size())
                .filter(count -> count > 0)
                .map(count -> RetryCommit.describe(count, source.errorFile(), clock.getAsLong()));
        return new Loaded(
                rejected, loaded.losses(), ledger.positions(source.deliveryId()).retried(connection, text));
    }

    /** Returns the rows that the table has from other batches than this one. */
    private Set<Row> present(Connection connection, Source source, List<Row> rows) throws SQLException, IOException {
        Set<Row> present = ledger.loadedLater(connection, source, rows);
        if (source.isRetry() && !rows.isEmpty()) {
            Set<String> ids = ledger.loadedAtOnce(connection, delivery, source, ids(rows));
            rows.stream().filter(row -> ids.contains(row.origin().id())).forEach(present::add);
        }
        return present;
    }

    private Loaded apply(Connection connection, List<Row> rows) throws SQLException, IOException {
        Statements statements = Statements.of(connection, layout);
        List<ChangedValues.Finding> findings = new ChangedValues(connection, layout, statements).find(rows);
        Map<Row, String> rejected = new HashMap<>();
        if (isExact) {
            for (ChangedValues.Finding finding : findings) {
                rejected.putIfAbsent(finding.row(), refusal(finding));
            }
        }
        rejected.putAll(new Loader(connection, layout, statements)
                .load(
                        rejected.isEmpty()
                                ? rows
                                : rows.stream()
                                        .filter(row -> !rejected.containsKey(row))
                                        .toList()));
        Map<String, Integer> losses = new HashMap<>();
        for (ChangedValues.Finding finding : findings) {
            if (!rejected.containsKey(finding.row())) {
                TableColumn column = finding.column();
                losses.merge(
                        "column '" + column.name() + "' of type " + column.type() + " changes values", 1, Integer::sum);
            }
        }
        return new Loaded(rejected, losses, Optional.empty());
    }

    /**
     * Returns why a row is rejected. A string or an invalid value says nothing about the next one.
     *
     * @throws SQLException if the column is too coarse for the subject's type
     */
    private String refusal(ChangedValues.Finding finding) throws SQLException {
        TableColumn column = finding.column();
        ColumnType field = layout.column(finding.position()).type();
        String subject = "the column '" + column.name() + "' of type " + column.type();
        String fix = "; change its type, or use a column list to have PostgreSQL convert the values";
        if (!finding.error().isEmpty()) {
            return subject + " cannot hold the value: " + finding.error();
        } else if ((column.isArray() ? ValueCheck.element(field) : field) == ColumnType.Plain.TEXT) {
            return subject + " would change the value" + fix;
        }
        throw new SQLException(subject + " cannot hold the subject's " + field + " exactly" + fix);
    }

    /**
     * Tries rows only to find the reasons for the error output. Changes must not be applied after later ones, and no row must be
     * loaded by a former holder whose successor has put it into the error output.
     */
    private Map<Row, String> rejectAgain(Connection connection, List<Row> rows) throws SQLException, IOException {
        Savepoint before = connection.setSavepoint();
        Map<Row, String> reasons = new HashMap<>(apply(connection, rows).rejected());
        connection.rollback(before);
        rows.forEach(row -> reasons.putIfAbsent(row, layout.isKeyed() ? REJECTED_BEFORE : FAILED_BEFORE));
        return reasons;
    }

    /** Returns a view, because most batches need few of their IDs. */
    private static List<String> ids(List<Row> rows) {
        return new AbstractList<>() {
            @Override
            public String get(int index) {
                return rows.get(index).origin().id();
            }

            @Override
            public int size() {
                return rows.size();
            }
        };
    }

    @Override
    public ObjectBytes undelivered(Batch batch, Failure failure) {
        Failure named =
                new Failure(failure.attempts(), "PostgreSQL.LoadFailed", failure.message(), failure.endMillis());
        ObjectBytes lines = new ObjectBytes();
        Row.list(batch.lines()).forEach(row -> writeError(lines, row, named));
        return lines;
    }

    private static void writeError(ObjectBytes lines, Row row, Failure failure) {
        Row.Origin origin = row.origin();
        Map<String, String> members = new TreeMap<>(RecordOrigin.members(origin.record()));
        members.put("recordId", origin.id());
        String data = Base64.getEncoder().encodeToString(origin.record().data());
        try {
            UndeliveredLine.write(lines, failure, origin.record().arrivalMillis(), data, members);
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
    }

    @Override
    public String toString() {
        return "PostgreSQL at " + database;
    }
}
