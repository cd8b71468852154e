package io.millrace.cli.record;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.CommandLineHarness;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.client.ReadRecord;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StartPosition;
import io.millrace.common.record.SequenceNumber;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecordCommandsTest {

    private final CommandLineHarness cli = new CommandLineHarness();

    @TempDir
    Path directory;

    @BeforeEach
    void stream() {
        cli.run("stream", "create", "orders", "--shards", "2");
    }

    @AfterEach
    void close() {
        cli.close();
    }

    @Test
    void putsArgumentsAndSaysWhere() {
        assertThat(cli.run("put", "orders", "one", "two", "--key", "k")).isZero();

        assertThat(cli.cluster.records).extracting(RecordCommandsTest::text).containsExactly("k=one", "k=two");
        assertThat(cli.outLines()).hasSize(3);
        assertThat(cli.outLines().get(1)).matches("shardId-00000000000\\d +\\d{56}");
    }

    @Test
    void putsLinesOfStandardInput() {
        cli.input = "a\nb\n\nd";

        assertThat(cli.run("put", "orders", "-k", "k")).isZero();

        assertThat(cli.cluster.records).extracting(RecordCommandsTest::text).containsExactly("k=a", "k=b", "k=", "k=d");
        assertThat(cli.out).startsWith("put 4 records, 7 B, into 1 shard in ");
    }

    @Test
    void putsAFileByFieldWithoutItsHeader() throws IOException {
        Path file = directory.resolve("orders.csv");
        Files.writeString(file, "id,name,customer\n1,\"LAMP, RED\",17850\n2,MUG,13047\n");

        assertThat(cli.run("put", "orders", "--file", file.toString(), "--skip", "1", "--key-field", "3", "-o", "json"))
                .isZero();

        assertThat(cli.cluster.records)
                .extracting(RecordCommandsTest::text)
                .containsExactly("17850=1,\"LAMP, RED\",17850", "13047=2,MUG,13047");
        assertThat(cli.out).contains("\"records\" : 2").contains("\"failed\" : 0");
    }

    @Test
    void putsByRegularExpression() {
        cli.input = "83.149.9.216 - - GET /a\n";

        assertThat(cli.run("put", "orders", "--key-regex", "^(\\S+)")).isZero();
        assertThat(cli.cluster.records.get(0).partitionKey()).isEqualTo("83.149.9.216");
    }

    @Test
    void stopsAtALineWithoutKeyAndSaysWhatIsPut() {
        cli.input = "a,1\nb,2\nc\nd,4\n";

        assertThat(cli.run("put", "orders", "--key-field", "2")).isEqualTo(ExitCode.REFUSED);

        assertThat(cli.cluster.records).hasSize(2);
        assertThat(cli.err)
                .isEqualTo("millrace: line 3 has only 1 field separated by ',', so there is no field 2;"
                        + " stopped at that point after writing 2 records\n");
    }

    @Test
    void countsRecordsThatWereRefused() {
        cli.input = "a\n" + "x".repeat(100_001) + "\nb\n";

        assertThat(cli.run("put", "orders")).isEqualTo(ExitCode.REFUSED);

        assertThat(cli.out).startsWith("put 2 records");
        assertThat(cli.err)
                .contains("1 record of 3 could not be written; the first failure: line 2: the record is too large");
    }

    /** In a terminal of another encoding Java reads the same character for every byte beyond ASCII. */
    @Test
    void refusesArgumentsThatCouldNotBeRead() {
        assertThat(cli.run("put", "orders", "x", "--key", "caf\ufffd")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("--key 'caf\ufffd' is not valid in the encoding of this terminal");
        assertThat(cli.run("put", "orders", "caf\ufffd")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.cluster.records).isEmpty();
    }

    @Test
    void refusesContradictoryInput() {
        assertThat(cli.run("put", "orders", "x", "--file", "f")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("not both");
        assertThat(cli.run("put", "orders", "x", "-k", "a", "--key-field", "1")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.run("put", "orders", "x", "--key-field", "0")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.run("put", "orders", "x", "--key-regex", "(")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("'(' is not a regular expression: Unclosed group");
        assertThat(cli.run("put", "orders", "--file", "/nowhere/at/all")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).isEqualTo("millrace: there is no file '/nowhere/at/all'\n");
    }

    @Test
    void getsRecordsInThreeFormats() {
        cli.run("put", "orders", "one", "two", "three", "four", "-k", "k");

        assertThat(cli.run("get", "orders", "--limit", "4")).isZero();
        assertThat(cli.outLines()).hasSize(5);
        assertThat(cli.outLines().get(1)).matches("\\d{4}-\\d\\d-\\d\\d [\\d:.]{12} +\\d +k +one");

        assertThat(cli.run("get", "orders", "-o", "raw", "-n", "2")).isZero();
        assertThat(cli.out).isEqualTo("one\ntwo\n");
        assertThat(cli.run("get", "orders", "-o", "raw", "-n", "0")).isZero();
        assertThat(cli.out).isEmpty();
        assertThat(cli.err).as("there are some").isEmpty();

        assertThat(cli.run("get", "orders", "-o", "json")).isZero();
        assertThat(cli.outLines()).hasSize(4);
        assertThat(cli.outLines().get(3))
                .startsWith("{\"shardId\":\"shardId-0")
                .contains("\"partitionKey\":\"k\"")
                .endsWith("\"data\":\"four\"}");
    }

    /** As agents that follow log files put them. */
    @Test
    void recordsThatAreWholeLinesGetNoSecondEnd() {
        cli.run("put", "orders", "one\n", "two\r\n", "\n", "-k", "k");

        assertThat(cli.run("get", "orders", "-o", "raw")).isZero();
        assertThat(cli.out).isEqualTo("one\ntwo\r\n\n");
        assertThat(cli.run("get", "orders")).isZero();
        assertThat(cli.outLines().get(1)).endsWith(" one");
        assertThat(cli.outLines().get(2)).endsWith(" two");
    }

    @Test
    void writesBinaryDataAsHexAndBase64AndDefusesControlCharacters() {
        SequenceNumber number = new SequenceNumber(1, 0, 0);
        byte[] binary = {(byte) 0xff, 1};
        byte[] escape = "\u001b[2Jhi\u009b".getBytes(StandardCharsets.UTF_8);
        cli.cluster.records.add(new ReadRecord("shardId-000000000000", number, 0, "k\u0007", null, binary, 0, null));
        cli.cluster.records.add(new ReadRecord("shardId-000000000000", number, 0, "k", null, escape, 0, null));

        assertThat(cli.run("get", "orders")).isZero();
        assertThat(cli.outLines().get(1)).endsWith("0xff01").contains(" 0x6b07 ");
        assertThat(cli.outLines().get(2)).endsWith("·[2Jhi·");

        assertThat(cli.run("get", "orders", "-o", "json")).isZero();
        assertThat(cli.outLines().get(0)).contains("\"dataBase64\":\"/wE=\"");
    }

    @Test
    void startsWhereToldTo() {
        String number = new SequenceNumber(1, 1, 5).toString();

        cli.run("get", "orders", "--shard", "1", "--from", "after:" + number);
        assertThat(cli.cluster.readerOptions.start()).isEqualTo(StartPosition.after(SequenceNumber.parse(number)));
        assertThat(cli.cluster.readerOptions.shardId()).contains("shardId-000000000001");
        assertThat(cli.cluster.readerOptions.end()).isEqualTo(ReaderOptions.End.AT_TIP);

        cli.run("get", "orders", "--from", "2026-05-17T10:05:00Z");
        assertThat(cli.cluster.readerOptions.start().timestampMillis()).isEqualTo(1_779_012_300_000L);

        assertThat(cli.run("get", "orders", "--from", "at:" + number)).isZero();
        assertThat(cli.cluster.readerOptions.shardId()).contains("shardId-000000000001");
        assertThat(cli.run("get", "orders", "--from", "yesterday")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("'yesterday' is not a valid start position; use TRIM_HORIZON");
    }

    @Test
    void getAndTailFilterBeforeTheyCountAndSayWhatTheyCouldNotCheck() {
        cli.run("put", "orders", "{\"total\":1}", "{\"total\":200,\"city\":\"Zürich\"}", "plain", "--key", "a");
        cli.run("put", "orders", "{\"total\":300}", "--key", "b");

        assertThat(cli.run("get", "orders", "--where", ".total > 100", "-o", "raw"))
                .isZero();
        assertThat(cli.outLines()).hasSize(2);
        assertThat(cli.err).contains("Found 2 of 4 records", "could not check 1 record", "the data is not JSON");
        cli.run("get", "orders", "--grep", "ZÜRICH", "--key", "a", "--key", "c", "--limit", "1", "-o", "raw");
        assertThat(cli.outLines()).singleElement().asString().contains("200");
        cli.run("tail", "orders", "--key", "a", "-n", "1", "-o", "raw");
        assertThat(cli.outLines()).containsExactly("plain");
        cli.run("get", "orders", "--header", "trace");
        assertThat(cli.out).isEmpty();
        assertThat(cli.run("get", "orders", "--where", ".total = 1")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.run("get", "orders", "--key", "1,000", "--key-format", "int"))
                .isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("'1,000'", "without separators");
    }

    @Test
    void getEndsBeforeATime() {
        cli.run("put", "orders", "at 1000 ms", "at 1001 ms", "at 1002 ms", "--key", "a");

        assertThat(cli.run("get", "orders", "--until", "1970-01-01T00:00:01.002Z", "-o", "raw"))
                .isZero();
        assertThat(cli.outLines()).containsExactly("at 1000 ms", "at 1001 ms");
        assertThat(cli.run("get", "orders", "--from", "1h", "--until", "2h")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("not after the start");
    }

    @Test
    void aBadLineOfJsonIsReportedAndNeverBecomesATombstone() {
        cli.input = """
                \uFEFF{"key":"a","data":{"price":1.50}}
                {"key":"b"}
                {"key":null,"data":null,"headers":[{"name":"__dlq.errors.offset","value":"7"}]}
                {"key":"c","data":"x","dataFormat":"schema"}
                {"key":"d","dataBase64":"?"}

                {"partitionKey":"e","dataBase64":"aGk="}
                """;

        assertThat(cli.run("put", "orders", "--input", "json")).isEqualTo(ExitCode.REFUSED);

        assertThat(cli.cluster.records)
                .extracting(RecordCommandsTest::text)
                .containsExactly("a={\"price\":1.50}", "e=hi");
        assertThat(cli.err)
                .contains("line 2, which has no member", "line 3, which has no key", "line 4, which was printed")
                .contains("line 5, which has a data that is not valid Base64", "4 records of 6 could not be written");
    }

    @Test
    void inputThatIsNotJsonLinesNamesItsFix() {
        Map.of("{\n  \"data\": 1\n}", "jq -c", "arrivalTime,shard\n", "JSON Lines", "ARRIVED  SHARD\n", "-o json")
                .forEach((input, fix) -> {
                    cli.input = input;
                    assertThat(cli.run("put", "orders", "--input", "json")).isEqualTo(ExitCode.REFUSED);
                    assertThat(cli.err).contains(fix);
                });
        assertThat(cli.cluster.records).isEmpty();
    }

    @Test
    void tailsTheLastRecordsAndFollowsAsAConsumer() {
        cli.run("put", "orders", "1", "2", "3", "4", "5", "-k", "k");

        assertThat(cli.run("tail", "orders", "-n", "2", "-o", "raw")).isZero();
        assertThat(cli.out).isEqualTo("4\n5\n");

        assertThat(cli.run("tail", "-f", "orders", "--consumer", "billing", "-o", "raw", "-n", "9"))
                .isZero();
        assertThat(cli.out).isEqualTo("1\n2\n3\n4\n5\n");
        assertThat(cli.cluster.readerOptions.consumer()).contains("billing");
        assertThat(cli.cluster.readerOptions.end()).isEqualTo(ReaderOptions.End.OPEN);
    }

    private static String text(ReadRecord record) {
        return record.partitionKey() + "=" + new String(record.data(), StandardCharsets.UTF_8);
    }
}
