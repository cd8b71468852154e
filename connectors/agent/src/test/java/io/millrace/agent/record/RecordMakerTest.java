package io.millrace.agent.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.agent.config.AgentConfigReader;
import io.millrace.agent.config.FlowConfig;
import io.millrace.common.record.UserRecord;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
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
        return maker.make(bytes, new Cut.Slice(0, bytes.length, Cut.Part.WHOLE), "/a", encoding, NOW)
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
    void thePartsOfALongLineFitShareAKeyAndHaveNoHalfCharacter() {
        for (Charset encoding : List.of(UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            for (int shift = 0; shift < 4; shift++) {
                String line = "x".repeat(shift) + "\uD83D\uDE00".repeat(600_000) + "\n";
                byte[] bytes = line.getBytes(encoding);
                RecordSyntax lines = new RecordSyntax(
                        Optional.empty(), 0, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
                RecordMaker maker =
                        new RecordMaker(lines, List.of(new AddBrackets()), "€".repeat(10_000), Optional.empty());
                List<UserRecord> parts = new RecordCutter(lines, RecordMaker.MAX_BYTES)
                                .cut(
                                        bytes,
                                        0,
                                        bytes.length,
                                        new TextLayout(encoding, false, true),
                                        CutState.PLAIN,
                                        RecordCutter.Ending.OPEN)
                                .records()
                                .stream()
                                .flatMap(slice -> maker.make(bytes, slice, "/a", encoding, NOW).stream())
                                .toList();
                String key = parts.get(0).partitionKey();
                assertThat(key).startsWith("split-");
                assertThat(parts.stream().map(UserRecord::partitionKey)).containsExactly(key, key, key);
                assertThat(parts.stream().map(it -> it.data().length + key.length()))
                        .allMatch(size -> size <= 1 << 20);
                String joined = parts.stream()
                        .map(it -> new String(it.data(), encoding).replace("€", ""))
                        .collect(Collectors.joining());
                assertThat(joined.equals(line)).isTrue();
                assertThat(maker.split()).isEqualTo(1);
            }
        }
    }
}
