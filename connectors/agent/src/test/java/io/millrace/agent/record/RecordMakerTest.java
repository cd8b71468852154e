package io.millrace.agent.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.agent.config.AgentConfigReader;
import io.millrace.agent.config.FlowConfig;
import io.millrace.common.record.UserRecord;
import java.nio.charset.Charset;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What a flow makes of a line, by its configuration. */
class RecordMakerTest {

    private static final long NOW = 1_767_225_600_000L;

    private static RecordMaker maker(String options) {
        return maker("", options);
    }

    private static RecordMaker maker(String members, String options) {
        FlowConfig flow = AgentConfigReader.parse(
                        "agent.json",
                        "{\"flows\": [{\"filePattern\": \"/a\", \"kinesisStream\": \"a\"" + members
                                + ", \"dataProcessingOptions\": [" + options + "]}]}",
                        Map.of())
                .flows()
                .get(0);
        return new RecordMaker(flow.syntax(), flow.conversions(), flow.terminator(), Optional.of(() -> 7L));
    }

    private static byte[] make(RecordMaker maker, byte[] bytes) {
        return make(maker, bytes, UTF_8);
    }

    private static byte[] make(RecordMaker maker, byte[] bytes, Charset encoding) {
        return maker.make(bytes, new Cut.Slice(0, bytes.length, bytes.length), "/a", encoding, NOW)
                .get(0)
                .data();
    }

    private static String make(RecordMaker maker, String line) {
        return new String(make(maker, line.getBytes(UTF_8)), UTF_8);
    }

    @Test
    void bytesPassAsTheyAre() {
        byte[] line = {(byte) 0xE4, 0, (byte) 0xFF, '\r', '\n'};
        assertThat(make(maker(""), line)).isEqualTo(line);
    }

    @Test
    void csvToJson() {
        String columns = "\"optionName\": \"CSVTOJSON\", \"customFieldNames\": [\"id\", \"what\", \"total\"]";
        assertThat(make(maker("{" + columns + ", \"quotes\": false}"), "7,\"a,b\",\n"))
                .isEqualTo("{\"id\":\"7\",\"what\":\"\\\"a\",\"total\":\"b\\\"\"}\n");
        RecordMaker quotes = maker("{" + columns + ", \"quotes\": \"true\"}");
        assertThat(make(quotes, "7,\"a,\"\"b\"\"\"\r\n"))
                .isEqualTo("{\"id\":\"7\",\"what\":\"a,\\\"b\\\"\",\"total\":null}\n");
        assertThat(make(maker("{" + columns + ", \"delimiter\": \"\\\\|\"}"), "1|2|3|4\n"))
                .isEqualTo("{\"id\":\"1\",\"what\":\"2\",\"total\":\"3\"}\n");
    }

    @Test
    void logToJson() {
        String apache = "83.149.9.216 - frank [17/May/2015:10:05:03 +0000] \"GET /a?b=\\\"c\\\" HTTP/1.1\" 200 -";
        assertThat(make(maker("{\"optionName\": \"LOGTOJSON\", \"logFormat\": \"COMMONAPACHELOG\"}"), apache + "\n"))
                .isEqualTo("{\"host\":\"83.149.9.216\",\"ident\":null,\"authuser\":\"frank\","
                        + "\"datetime\":\"17/May/2015:10:05:03 +0000\",\"request\":\"GET /a?b=\\\\\\\"c\\\\\\\" HTTP/1.1\","
                        + "\"response\":\"200\",\"bytes\":null}\n");
        assertThat(make(
                        maker("{\"optionName\": \"LOGTOJSON\", \"logFormat\": \"COMBINEDAPACHELOG\"}"),
                        apache + " \"-\" \"curl/8\"\n"))
                .endsWith("\"referer\":null,\"agent\":\"curl/8\"}\n");
        assertThat(
                        make(
                                maker("{\"optionName\": \"LOGTOJSON\", \"logFormat\": \"APACHEERRORLOG\"}"),
                                "[Fri Sep 09 10:42:29.902022 2011] [core:error] [pid 35708:tid 4328636416] [client 72.15.99.187:80] File: x\n"))
                .isEqualTo(
                        "{\"timestamp\":\"Fri Sep 09 10:42:29.902022 2011\",\"module\":\"core\",\"severity\":\"error\","
                                + "\"processid\":\"35708\",\"threadid\":\"4328636416\",\"client\":\"72.15.99.187:80\",\"message\":\"File: x\"}\n");
        assertThat(make(
                        maker("{\"optionName\": \"LOGTOJSON\", \"logFormat\": \"SYSLOG\"}"),
                        "Dec  1 15:04:05 web-1 sshd[912]: Accepted: yes\n"))
                .isEqualTo("{\"timestamp\":\"Dec  1 15:04:05\",\"hostname\":\"web-1\",\"program\":\"sshd\","
                        + "\"processid\":\"912\",\"message\":\"Accepted: yes\"}\n");
        assertThat(make(
                        maker("{\"optionName\": \"LOGTOJSON\", \"logFormat\": \"RFC3339SYSLOG\"}"),
                        "2026-12-21T15:04:05.123456+00:00 web-1 kernel: oom\n"))
                .isEqualTo(
                        "{\"timestamp\":\"2026-12-21T15:04:05.123456+00:00\",\"hostname\":\"web-1\",\"program\":\"kernel\","
                                + "\"processid\":null,\"message\":\"oom\"}\n");
        assertThat(make(
                        maker("{\"optionName\": \"LOGTOJSON\", \"matchPattern\": \"^(\\\\d+) (\\\\w+)\","
                                + " \"customFieldNames\": [\"n\", \"word\"]}"),
                        "12 ab\n"))
                .isEqualTo("{\"n\":\"12\",\"word\":\"ab\"}\n");
    }

    @Test
    void linesAndMetadata() {
        assertThat(make(maker("{\"optionName\": \"SINGLELINE\"}"), "a\n  b\n")).isEqualTo("ab\n");
        assertThat(make(maker("{\"optionName\": \"SINGLELINE\", \"parseOptions\": \"NO_TRIM\"}"), "a\n  b\n"))
                .isEqualTo("a  b\n");
        assertThat(make(maker("{\"optionName\": \"SINGLELINE\", \"parseOptions\": \"ESCAPE_NEW_LINE\"}"), "a\nb\n"))
                .isEqualTo("a\\nb\n");
        assertThat(make(maker("{\"optionName\": \"ADDBRACKETS\"}"), "\"a\":1\n"))
                .isEqualTo("{\"a\":1}\n");
        assertThat(make(
                        maker(
                                "{\"optionName\": \"ADDMETADATA\", \"timestamp\": \"true\", \"metadata\": {\"k\": {\"a\": 1}}}"),
                        "x\n"))
                .isEqualTo("{\"ts\":\"2026-01-01T00:00:00Z\",\"metadata\":{\"k\":{\"a\":1}},\"data\":\"x\"}\n");
    }

    @Test
    void whatCannotBeReadPassesWholeAndIsCounted() {
        RecordMaker log = maker("{\"optionName\": \"LOGTOJSON\", \"logFormat\": \"SYSLOG\"}");
        assertThat(make(log, "no such line\n")).isEqualTo("no such line\n");
        byte[] latin = "Dec  1 15:04:05 web-1 sshd: für\n".getBytes(Charset.forName("windows-1252"));
        assertThat(make(log, latin)).isEqualTo(latin);
        assertThat(log.unconverted()).isEqualTo(2);
        RecordMaker told =
                maker(", \"encoding\": \"windows-1252\"", "{\"optionName\": \"LOGTOJSON\", \"logFormat\": \"SYSLOG\"}");
        assertThat(new String(make(told, latin, Charset.forName("windows-1252")), UTF_8))
                .contains("für");
        assertThat(told.unconverted()).isZero();
    }

    @Test
    void aRecordFitsWithItsKeyAndHasNoHalfCharacter() {
        for (int shift = 0; shift < 4; shift++) {
            byte[] bytes = ("x".repeat(shift) + "€".repeat(400_000)).getBytes(UTF_8);
            RecordMaker maker = maker("");
            UserRecord record = maker.make(
                            bytes, new Cut.Slice(0, RecordMaker.MAX_BYTES, bytes.length), "/a", UTF_8, NOW)
                    .get(0);
            assertThat(record.data().length + record.partitionKey().length()).isLessThanOrEqualTo(1024 * 1024);
            assertThat(new String(record.data(), UTF_8)).matches("x*€+\n").doesNotContain("\uFFFD");
            assertThat(maker.truncated()).isEqualTo(1);
        }
    }
}
