package io.millrace.delivery.destination.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.Receipt;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.Tool;
import io.millrace.workers.http.AllowedHost;
import io.millrace.workers.http.AllowedHosts;
import io.millrace.workers.http.EndpointCaller;
import io.millrace.workers.http.EndpointException;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.hc.client5.http.impl.InMemoryDnsResolver;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Batches against a real database. */
@Needs(Tool.POSTGRESQL)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PostgresRecipientIT {

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final EndpointCaller caller = caller("http://127.0.0.1:*", "127.0.0.1:*");
    private LocalPostgres postgres;

    @BeforeAll
    void start() {
        postgres = new LocalPostgres();
    }

    @AfterAll
    void stop() {
        postgres.close();
    }

    /** Every name resolves to loopback. */
    private EndpointCaller caller(String... allowed) {
        InMemoryDnsResolver names = new InMemoryDnsResolver();
        names.add("127.0.0.1", InetAddress.getLoopbackAddress());
        names.add("db.invalid", InetAddress.getLoopbackAddress());
        return new EndpointCaller(
                new AllowedHosts(Stream.of(allowed).map(AllowedHost::parse).toList()),
                names,
                environment.timers(),
                EndpointCaller.LONGEST_REQUEST,
                1);
    }

    private static PostgresRecipient recipient(String url, String password, String table, String columns) {
        return new PostgresRecipient(
                "d",
                new Database(DatabaseUrl.parse(url).orElseThrow(), LocalPostgres.USER, password),
                Table.parse(table).orElseThrow(),
                Schema.parse(columns));
    }

    private PostgresRecipient checked(String table, String columns) {
        PostgresRecipient recipient = recipient(postgres.url(), LocalPostgres.PASSWORD, table, columns);
        recipient.check(caller);
        return recipient;
    }

    /** Returns the reasons for the rejected records. */
    private List<String> send(PostgresRecipient recipient, String batchId, String... records) {
        ObjectBytes lines = new ObjectBytes();
        for (int i = 0; i < records.length; i++) {
            lines.write(("0 s-" + i + " " + records[i].replace('\'', '"') + "\n").getBytes(StandardCharsets.UTF_8));
        }
        Recipient.Batch batch = new Recipient.Batch(batchId, MissingNode.getInstance(), lines, 1);
        Receipt receipt = recipient.send(caller, batch, recipient.encode(batch, 0), () -> 0);
        return new BufferedReader(new InputStreamReader(receipt.refused().open(), StandardCharsets.UTF_8))
                .lines()
                .toList();
    }

    @Test
    void everyTypeArrivesWithItsValue() {
        PostgresRecipient recipient = checked(
                "types",
                "t text, i integer, n int, s tinyint, d double, f float, b boolean, at timestamp, day date, raw binary,"
                        + " m decimal(10,2), big decimal(38,9), o {name text, born date}, l [integer], k map<int,text>");

        assertThat(send(
                        recipient,
                        "types",
                        "{'T':'K\u00f6ln\\t\\\\N\\n\\\\.','i':'9223372036854775807','n':-1,'s':7,'d':'NaN','f':0.1,'b':'TRUE',"
                                + "'at':1700000000.5,'day':'2026-05-17','raw':'AP8=','m':12.5,'big':-1e-9,"
                                + "'o':{'name':'a\\\\b','x':1},'l':[1,null],'k':{'01':'v'},'unknown':1}",
                        "{'t':''}"))
                .isEmpty();

        assertThat(postgres.sql("SELECT * FROM types WHERE t <> ''"))
                .isEqualTo(
                        "K\u00f6ln\t\\N\n\\.|9223372036854775807|-1|7|NaN|0.1|t|2023-11-14 22:13:20.5+00|2026-05-17|\\x00ff|12.50"
                                + "|-0.000000001|{\"born\": null, \"name\": \"a\\\\b\"}|[1, null]|{\"1\": \"v\"}");
        assertThat(postgres.sql("SELECT count(*) FROM types WHERE t = '' AND i IS NULL AND o IS NULL"))
                .isEqualTo("1");
    }

    @Test
    void badRowsAreRejectedAloneAndARepeatedBatchLoadsOnlyThose() {
        postgres.sql("CREATE TABLE parents (id int PRIMARY KEY); INSERT INTO parents VALUES (1);"
                + " CREATE TABLE strict (id bigint NOT NULL, t varchar(3) UNIQUE, extra serial,"
                + " parent int REFERENCES parents DEFERRABLE INITIALLY DEFERRED)");
        PostgresRecipient recipient = checked("strict", "id integer, t text, parent int");
        String[] records = {
            "{'id':1,'t':'a'}",
            "{}",
            "{'id':2,'t':'long'}",
            "{'id':3,'t':'a'}",
            "{'id':'x'}",
            "{'id':4,'t':'\\u0000'}",
            "{'id':5,'parent':2}",
            "{'id':6,'parent':1}"
        };

        assertThat(send(recipient, "strict", records))
                .zipSatisfy(
                        List.of("23502", "22001", "23505", "column 'id'", "U+0000", "23503"),
                        (line, reason) -> assertThat(line).contains(reason));
        assertThat(send(recipient, "strict", records)).hasSize(6);
        postgres.sql("INSERT INTO parents VALUES (2)");
        assertThat(send(recipient, "strict", records)).hasSize(5);
        assertThat(send(recipient, "strict", records)).hasSize(5);

        assertThat(postgres.sql("SELECT id FROM strict ORDER BY id").lines()).containsExactly("1", "5", "6");
    }

    @Test
    void holdersThatSendTheSameBatchAtOnceStoreItOnce() {
        PostgresRecipient recipient = checked("raced", "id integer");
        Stream.generate(() -> CompletableFuture.supplyAsync(
                        () -> send(recipient, "raced", "{'id':1}"), task -> new Thread(task).start()))
                .limit(4)
                .toList()
                .forEach(sent -> assertThat(sent.join()).isEmpty());

        assertThat(postgres.sql("SELECT count(*) FROM raced")).isEqualTo("1");
    }

    @Test
    void namesAreQuoted() {
        postgres.sql("CREATE SCHEMA \"My ? Shop\"");
        PostgresRecipient recipient = checked("My ? Shop.a\"; b {x}", "select text, \"a\\\") b\" integer");

        assertThat(send(recipient, "names", "{'select':'x'}")).isEmpty();

        assertThat(postgres.sql("SELECT \"select\", \"a\"\") b\" FROM \"My ? Shop\".\"a\"\"; b {x}\""))
                .isEqualTo("x|");
    }

    @Test
    void aFailureOfTheTableRejectsNoRows() {
        PostgresRecipient recipient = checked("changed", "id integer");
        postgres.sql("ALTER TABLE changed RENAME id TO other");
        assertThatThrownBy(() -> send(recipient, "changed", "{'id':1}"))
                .isInstanceOf(EndpointException.class)
                .hasMessageContaining("column \"id\" of relation \"changed\" does not exist");
        assertThatThrownBy(() -> recipient.check(caller)).hasMessageContaining("does not exist");

        postgres.sql("ALTER TABLE changed RENAME other TO id");
        assertThat(send(recipient, "changed", "{'id':1}")).isEmpty();
        assertThat(postgres.sql("SELECT id FROM changed")).isEqualTo("1");
    }

    @Test
    void connectionsNeedThePasswordAnAllowedAddressAndTlsUnlessDisabled() {
        assertThatThrownBy(
                        () -> recipient(postgres.url(), "wrong", "t", "id int").check(caller))
                .hasMessageContaining("password authentication failed");
        String withTls = postgres.url().replace("?sslmode=disable", "");
        assertThatThrownBy(() -> recipient(withTls, LocalPostgres.PASSWORD, "t", "id int")
                        .check(caller))
                .hasMessageContaining("does not support SSL");

        PostgresRecipient named =
                recipient(postgres.url().replace("127.0.0.1", "db.invalid"), LocalPostgres.PASSWORD, "t", "id int");
        assertThatThrownBy(() -> named.check(caller("db.invalid:*", "127.0.0.1")))
                .hasMessageContaining("add http://db.invalid:");
        assertThatThrownBy(() -> named.check(caller("http://db.invalid:*"))).hasMessageContaining("not public");
        // The driver could not resolve this name itself.
        named.check(caller("http://db.invalid:*", "127.0.0.1"));
    }
}
