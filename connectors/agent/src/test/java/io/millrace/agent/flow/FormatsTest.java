package io.millrace.agent.flow;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a flow sends for a file, given its patterns and conversions. Single quotes in JSON stand for double quotes. */
class FormatsTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    private FlowWorld world;

    private List<String> send(String members, String text) throws IOException {
        return send(members, text.getBytes(UTF_8));
    }

    private List<String> send(String members, byte[] file) throws IOException {
        world = new FlowWorld(1, (", 'initialPosition': 'START_OF_FILE', " + members).replace('\'', '"'));
        world.disk.write(FlowWorld.LOG, file);
        world.run(Duration.ofSeconds(65));
        world.settle();
        assertThat(world.stats.lag().bytes()).isZero();
        return world.stream.stored();
    }

    private static String csv(String members) {
        return "'dataProcessingOptions': [{'optionName': 'CSVTOJSON', 'customFieldNames': ['id', 'note']" + members
                + "}]";
    }

    private static String log(String members) {
        return "'dataProcessingOptions': [{'optionName': 'LOGTOJSON', " + members + "}]";
    }

    private static String row(String id, String note) {
        return JSON.createObjectNode().put("id", id).put("note", note) + "\n";
    }

    @Test
    void aPatternThatOverflowsTheStackDoesNotStopTheFlow() throws IOException {
        String trace =
                "2026-03-04 ERROR boom\n" + "\tat com.example.shop.Checkout.pay(Checkout.java:42)\n".repeat(15_000);
        List<String> sent = send(
                "'multiLineStartPattern': '\\\\d{4}-', "
                        + log(
                                "'matchPattern': '^(\\\\S+) (\\\\w+) ((?:.|\\\\n)*)', 'customFieldNames': ['d', 'l', 'm']"),
                trace + "2026-03-05 INFO fine\n");
        assertThat(sent).containsExactly(trace, "{\"d\":\"2026-03-05\",\"l\":\"INFO\",\"m\":\"fine\"}\n");
        assertThat(world.stats.unreadableRecords.get()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'multiLineStartPattern': 'ok|(.*a){20}b'",
                "'fileFooterPattern': '(.*a){20}b'",
                "'dataProcessingOptions': [{'optionName': 'LOGTOJSON', 'matchPattern': '(.*a){20}b', 'customFieldNames': ['a']}]"
            })
    void aPatternThatWouldRunForYearsIsAbandoned(String members) throws IOException {
        String line = "a".repeat(200) + "\n";
        assertThat(send(members, line + "ok\n" + line + "ok\n").stream().reduce("", String::concat))
                .isEqualTo(line + "ok\n" + line + "ok\n");
    }

    @Test
    void matchPatternMustMatchTheWholeRecord() throws IOException {
        String fields = "', 'customFieldNames': ['n', 'level', 'text']";
        assertThat(send(log("'matchPattern': '^(\\\\d+) (\\\\w+) (.*?)" + fields), "7 WARN disk nearly full\n"))
                .containsExactly("{\"n\":\"7\",\"level\":\"WARN\",\"text\":\"disk nearly full\"}\n");
        assertThat(send(log("'matchPattern': '(\\\\d+) (\\\\w+) (\\\\w+)" + fields), "7 WARN disk nearly full\n"))
                .containsExactly("7 WARN disk nearly full\n");
        assertThat(send(
                        "'multiLineStartPattern': '7', " + log("'matchPattern': '(7) (W) (.*)" + fields),
                        "7 W x\n\n\n"))
                .containsExactly("{\"n\":\"7\",\"level\":\"W\",\"text\":\"x\"}\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "203.0.113.7",
                "203.0.113.7, 10.0.0.2",
                "203.0.113.7,10.0.0.2",
                "2001:db8::1, unknown, 10.0.0.2",
                "203.0.113.7 10.0.0.2",
                "10.0.0.2 (203.0.113.7)",
                "shop.example:443 ::1",
                "10.0.0.2 -"
            })
    void proxyAddressesDoNotShiftTheFieldsOfAnApacheLine(String hosts) throws IOException {
        String line = hosts
                + " - ann lee [04/Mar/2026:05:06:07 +0100] \"GET / HTTP/1.1\" 200 5 \"https://a/\" \"curl [x]\" 17\n";
        JsonNode sent = JSON.readTree(
                send(log("'logFormat': 'COMBINEDAPACHELOG'"), line).get(0));
        assertThat(sent.get("host").asText()).isEqualTo(hosts);
        assertThat(sent.get("ident").isNull()).isTrue();
        assertThat(sent.get("authuser").asText()).isEqualTo("ann lee");
        assertThat(sent.path("referer").asText()).isEqualTo("https://a/");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r\n"})
    void aStartPatternMayIncludeTheLineEnding(String end) throws IOException {
        String object = "{\n  \"a\": [\n{ }]\n}\n".replace("\n", end);
        for (String pattern : List.of("^\\\\{\\\\n", "^\\\\{$", "\\\\{\\\\r?\\\\n")) {
            assertThat(send("'multiLineStartPattern': '" + pattern + "'", object + object))
                    .containsExactly(object, object);
        }
    }

    @Test
    void aRecordOfSeveralLinesThatIsTooLongIsSplitBetweenLines() throws IOException {
        String text = "START\n" + ("x".repeat(999) + "\n").repeat(2500) + "START\n";
        List<String> sent = send("'multiLineStartPattern': 'START'", text);
        assertThat(sent.size()).isEqualTo(4);
        assertThat(String.join("", sent).equals(text)).isTrue();
    }

    @Test
    void aRecordThatWouldBeTooLongAsJsonIsSentUnconverted() throws IOException {
        String line = "\"".repeat(700_000) + "\n";
        List<String> sent = send("'dataProcessingOptions': [{'optionName': 'ADDMETADATA', 'metadata': {}}]", line);
        assertThat(sent.equals(List.of(line))).isTrue();
    }

    @Test
    void parseOptionsMayBeAList() throws IOException {
        String option =
                "'multiLineStartPattern': 'a', 'dataProcessingOptions': [{'optionName': 'SINGLELINE', 'parseOptions': %s}]";
        assertThat(send(option.formatted("['NO_TRIM']"), "a\n b\n")).containsExactly("a b\n");
        assertThat(send(option.formatted("['ESCAPE_NEW_LINE', 'NO_TRIM']"), "a\n b\n"))
                .containsExactly("a\\n b\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ", 'quotes': true"})
    void quotedLineBreaksAndDelimitersStayInTheirColumn(String quotes) throws IOException {
        assertThat(send(csv(quotes), "1,\"a\n\n\"\"b\"\",\nc\"\n2,\"d,e\"\n3,5\" nail\n"))
                .containsExactly(row("1", "a\n\n\"b\",\nc"), row("2", "d,e"), row("3", "5\" nail"));
    }

    @Test
    void withoutTheSettingQuotesAreRemovedIfEveryColumnHasThem() throws IOException {
        assertThat(send(csv(""), "\"1\",\"a\"\n2,\"b\"\n")).containsExactly(row("1", "a"), row("2", "\"b\""));
    }

    @Test
    void aStrayQuoteDoesNotSwallowTheFollowingRows() throws IOException {
        assertThat(send(csv(", 'quotes': true"), "1,\"a\n2,b\n3,\"c\"\n4,\"d\n5,e\n"))
                .containsExactly("1,\"a\n", row("2", "b"), row("3", "c"), "4,\"d\n", row("5", "e"));
    }

    @Test
    void blankLinesAreNotRows() throws IOException {
        assertThat(send(csv(""), "\n1,a\n\r\n  \n2,\n\n")).containsExactly(row("1", "a"), row("2", ""));
    }

    @ParameterizedTest
    @ValueSource(strings = {"|", "||", "|~|", ".", "^", "*", "$", ";", "::"})
    void aDelimiterThatIsNoUsefulExpressionIsLiteral(String delimiter) throws IOException {
        assertThat(send(csv(", 'delimiter': '" + delimiter + "'"), "1" + delimiter + "a b\n"))
                .containsExactly(row("1", "a b"));
    }

    @Test
    void aRowWithAnotherDelimiterIsSentUnconverted() throws IOException {
        assertThat(send(csv(""), "1;a\n2\n")).containsExactly("1;a\n", row("2", null));
        assertThat(send(csv("").replace("'note'", "'name', 'city'"), "1;Lee, Ann;Oslo\n"))
                .containsExactly("1;Lee, Ann;Oslo\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void encodingAndLineEndingsAreDetected(String encoding) throws IOException {
        for (String mark : List.of("", "\uFEFF")) {
            for (String end : List.of("\n", "\r\n", "\r")) {
                String text = mark + "id,note\n1,Müller\u010a\n2,\"a\nb\"\n".replace("\n", end);
                assertThat(send("'skipHeaderLines': 1, " + csv(""), text.getBytes(Charset.forName(encoding))))
                        .as("%s", text.chars().boxed().toList())
                        .containsExactly(row("1", "Müller\u010a"), row("2", "a" + end + "b"));
            }
        }
    }

    @Test
    void aCarriageReturnInsideALineDoesNotEndIt() throws IOException {
        assertThat(send(csv(""), "1,a\n2,b\rc\n")).containsExactly(row("1", "a"), row("2", "b\rc"));
    }
}
