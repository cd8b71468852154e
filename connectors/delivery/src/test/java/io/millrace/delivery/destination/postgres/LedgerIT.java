package io.millrace.delivery.destination.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.destination.Recipient.Source;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Which records a restored cluster loads, when its batches end elsewhere than those of the lost cluster. */
@Needs(Tool.POSTGRESQL)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LedgerIT {

    private static final OptionalLong FIRST_TIME = OptionalLong.empty();
    private static final OptionalLong RESTORED = OptionalLong.of(1);

    private LocalPostgres postgres;
    private Connection connection;
    private Ledger ledger;

    @BeforeAll
    void start() throws SQLException {
        postgres = new LocalPostgres();
        connection = DriverManager.getConnection("jdbc:" + postgres.url(), LocalPostgres.USER, LocalPostgres.PASSWORD);
        connection.setAutoCommit(false);
    }

    @AfterAll
    void stop() throws SQLException {
        connection.close();
        postgres.close();
    }

    @BeforeEach
    void createLedger() throws SQLException {
        connection.rollback();
        ledger = new Ledger(new Table("", "target"));
        ledger.createIfMissing(connection);
    }

    private static String id(int shard, long offset) {
        return "my-stream-" + new SequenceNumber(1_700_000_000, shard, offset) + "-0-0";
    }

    /** Sends the offsets of a shard as a batch that is named after its first record, and returns those to load. */
    private List<Long> send(int shard, long from, long to, OptionalLong sentSince, long... rejected)
            throws SQLException, IOException {
        List<Long> offsets = LongStream.range(from, to).boxed().toList();
        String batch = shard + "/" + from;
        Optional<Set<String>> missing = ledger.claim(
                        connection,
                        batch,
                        "d",
                        offsets.stream().map(it -> id(shard, it)).toList(),
                        sentSince,
                        new Source("id", false, List.of()))
                .missing();
        ledger.finish(
                connection,
                batch,
                LongStream.of(rejected).mapToObj(it -> id(shard, it)).collect(Collectors.toSet()));
        return offsets.stream()
                .filter(it -> missing.isEmpty() || missing.get().contains(id(shard, it)))
                .toList();
    }

    @Test
    void onlyRecordsThatNoBatchHasLoadedAreLoaded() throws Exception {
        send(0, 0, 3, FIRST_TIME);
        send(0, 3, 7, FIRST_TIME, 4);
        send(16, 0, 20, FIRST_TIME);

        assertThat(send(0, 0, 2, RESTORED)).isEmpty();
        assertThat(send(0, 2, 9, RESTORED)).containsExactly(4L, 7L, 8L);
        assertThat(send(0, 2, 9, RESTORED)).as("sent again").isEmpty();
    }

    @Test
    void aLongerBatchWithAKnownIdLoadsTheRestOnce() throws Exception {
        send(0, 0, 3, FIRST_TIME);

        assertThat(send(0, 0, 5, RESTORED)).containsExactly(3L, 4L);
        assertThat(send(0, 0, 5, RESTORED)).isEmpty();
    }

    @Test
    void batchesOfAnEarlierDeliveryOfTheSameNameDoNotCount() throws Exception {
        send(0, 0, 5, FIRST_TIME);
        Database.execute(
                connection,
                "UPDATE millrace_batches SET id = 'old', last_record = split_part(last_record, '/', 2), loaded_at = to_timestamp(10)");

        assertThat(send(0, 0, 2, OptionalLong.of(20_000))).containsExactly(0L, 1L);
    }

    @Test
    void aBatchOfAnEarlierVersionReachesToTheNextOne() throws Exception {
        Database.execute(connection, "ALTER TABLE millrace_batches DROP COLUMN last_record");
        Database.execute(connection, "INSERT INTO millrace_batches VALUES ('old', 'd', '" + id(0, 2) + "', '[]')");
        send(0, 6, 7, FIRST_TIME);

        assertThat(send(0, 0, 9, RESTORED)).containsExactly(0L, 1L, 7L, 8L);
    }

    @Test
    void aUserWhoCannotAddTheColumnGoesOnLoading() throws Exception {
        postgres.sqlAsAdmin(
                "CREATE SCHEMA dba; CREATE TABLE dba.millrace_batches (id text PRIMARY KEY, delivery text,"
                        + " first_record text, rejected jsonb, loaded_at timestamptz DEFAULT now());"
                        + " GRANT USAGE ON SCHEMA dba TO writer; GRANT SELECT, INSERT, UPDATE ON dba.millrace_batches TO writer");
        ledger = new Ledger(new Table("dba", "target"));

        assertThat(send(0, 0, 2, FIRST_TIME)).containsExactly(0L, 1L);
        assertThat(send(0, 2, 3, FIRST_TIME)).containsExactly(2L);
        assertThat(send(0, 1, 4, RESTORED)).containsExactly(3L);
    }
}
