package io.millrace.agent.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AgentConfigTest {

    private static AgentConfig parse(String text) {
        return AgentConfigReader.parse("agent.json", text, Map.of("MILLRACE_ENDPOINT", "store:7400"));
    }

    private static AgentConfig flow(String members) {
        return parse("{\"flows\": [{" + members + "}]}");
    }

    @Test
    void takesWhatTheKnownAgentTakes() {
        AgentConfig config = parse("""
                {
                  "cloudwatch.emitMetrics": true,
                  "kinesis.endpoint": "https://your/kinesis/endpoint",
                  "firehose.endpoint": "",
                  "awsAccessKeyId": "id",
                  "awsSecretAccessKey": "secret",
                  "maxSendingThreads": 24,
                  "checkpointFile": "/tmp/checkpoints",
                  "flows": [
                    {
                      "filePattern": "/tmp/app.log*",
                      "kinesisStream": "yourkinesisstream",
                      "partitionKeyOption": "RANDOM",
                      "initialPosition": "START_OF_FILE",
                      "maxBufferAgeMillis": "1000",
                      "maxBufferSizeRecords": 500
                    },
                    {
                      "filePattern": "/var/log/httpd/access*",
                      "kinesisStream": "web",
                      "partitionKeyOption": "DETERMINISTIC",
                      "skipHeaderLines": 1,
                      "dataProcessingOptions": [
                        {"optionName": "SINGLELINE"},
                        {"optionName": "CSVTOJSON", "customFieldNames": ["field1", "field2"], "delimiter": "yourdelimiter"},
                        {"optionName": "LOGTOJSON", "logFormat": "COMMONAPACHELOG"}
                      ]
                    }
                  ],
                  "myOwn": 1
                }
                """);
        assertThat(config.store().endpoint()).isEqualTo("store:7400");
        assertThat(config.store().accessKey().orElseThrow().id()).isEqualTo("id");
        assertThat(config.checkpoints()).isEqualTo(Path.of("/tmp/checkpoints"));
        assertThat(config.flows()).hasSize(2);
        FlowConfig first = config.flows().get(0);
        assertThat(first.maxBufferAgeMillis()).isEqualTo(1000);
        assertThat(first.start()).isEqualTo(FlowConfig.Start.START_OF_FILE);
        assertThat(config.flows().get(1).keys()).isEqualTo(FlowConfig.Keys.DETERMINISTIC);
        assertThat(config.flows().get(1).conversions()).hasSize(3);
        assertThat(config.remarks())
                .anySatisfy(remark -> assertThat(remark).startsWith("kinesis.endpoint, firehose.endpoint: "))
                .anySatisfy(remark -> assertThat(remark).startsWith("cloudwatch.emitMetrics: "))
                .anySatisfy(remark -> assertThat(remark).startsWith("maxSendingThreads: "))
                .anySatisfy(remark -> assertThat(remark).startsWith("flows[0].maxBufferSizeRecords: "))
                .anySatisfy(remark -> assertThat(remark).startsWith("myOwn: "))
                .hasSize(5);
    }

    @Test
    void aClientCertificateImpliesTlsAndNeedsNoAuthorities() {
        String flows = "\"flows\": [{\"filePattern\": \"/a\", \"kinesisStream\": \"b\"}]}";

        assertThat(parse("{\"tls.certificate\": \"/c\", \"tls.key\": \"/k\", " + flows)
                        .store()
                        .tls()
                        .enabled())
                .isTrue();
        assertThatThrownBy(() -> parse("{\"tls.certificate\": \"/c\", " + flows))
                .hasMessageContaining("tls.key is missing");
    }

    @Test
    void defaults() {
        AgentConfig config = AgentConfigReader.parse(
                "agent.json", "{\"flows\": [{\"filePattern\": \"/a\", \"kinesisStream\": \"b\"}]}", Map.of());
        FlowConfig flow = config.flows().get(0);
        assertThat(config.store().endpoint()).isEqualTo("127.0.0.1:7400");
        assertThat(config.checkpoints()).isEqualTo(Path.of("/var/lib/millrace-agent/checkpoints"));
        assertThat(config.statusSeconds()).isEqualTo(30);
        assertThat(config.shutdownMillis()).isEqualTo(10_000);
        assertThat(config.metrics()).isEmpty();
        assertThat(config.remarks()).isEmpty();
        assertThat(flow.start()).isEqualTo(FlowConfig.Start.END_OF_FILE);
        assertThat(flow.keys()).isEqualTo(FlowConfig.Keys.RANDOM);
        assertThat(flow.maxBufferAgeMillis()).isEqualTo(60_000);
        assertThat(flow.pollMillis()).isEqualTo(100);
        assertThat(flow.refreshMillis()).isEqualTo(10_000);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '`',
            value = {
                "\"kinesisStream\": \"b\"; flows[0].filePattern is missing",
                "\"filePattern\": \"/a\"; flows[0].kinesisStream is missing",
                "\"filePattern\": \"a.log\", \"kinesisStream\": \"b\"; flows[0].filePattern must be an absolute path",
                "\"filePattern\": \"/a/[b\", \"kinesisStream\": \"b\"; flows[0].filePattern is invalid: '[b' has an unclosed",
                "\"filePattern\": \"/a\", \"kinesisStream\": \"b\", \"encoding\": \"UTF-32\"; flows[0].encoding must be an encoding such as UTF-8",
                "\"filePattern\": \"/var/log/\", \"kinesisStream\": \"b\"; flows[0].filePattern names a directory",
                "\"filePattern\": \"/a\", \"kinesisStream\": \"b c\"; flows[0].kinesisStream must be 1 to 128 characters from",
                "\"filePattern\": \"/a\", \"deliveryStream\": \"b c\"; flows[0].deliveryStream must be 1 to 64 characters from",
                "\"filePattern\": \"/a\", \"deliveryStream\": \"b\", \"kinesisStream\": \"c\"; flows[0].deliveryStream cannot be combined with kinesisStream",
                "\"filePattern\": \"/a\", \"kinesisStream\": \"b\", \"maxBufferAgeMillis\": 999; flows[0].maxBufferAgeMillis must be a whole number from 1000 to 900000, not '999'",
                "\"filePattern\": \"/a\", \"kinesisStream\": \"b\", \"maxBufferSizeRecords\": 501; flows[0].maxBufferSizeRecords",
                "\"filePattern\": \"/a\", \"kinesisStream\": \"b\", \"initialPosition\": \"END\"; flows[0].initialPosition must be END_OF_FILE or START_OF_FILE",
                "\"filePattern\": \"/a\", \"kinesisStream\": \"b\", \"multiLineStartPattern\": \"(\"; flows[0].multiLineStartPattern is not a valid regular expression",
                "\"filePattern\": \"/a\", \"kinesisStream\": \"b\", \"encoding\": \"utf9\"; flows[0].encoding must be an encoding such as UTF-8",
                "\"filePattern\": \"/a\", \"kinesisStream\": \"b\", \"dataProcessingOptions\": [{\"optionName\": \"CSVTOJSON\"}]; flows[0].dataProcessingOptions[0].customFieldNames is missing",
                "\"filePattern\": \"/a\", \"kinesisStream\": \"b\", \"dataProcessingOptions\": [{\"optionName\": \"LOGTOJSON\"}]; flows[0].dataProcessingOptions[0].logFormat is missing",
                "\"filePattern\": \"/a\", \"kinesisStream\": \"b\", \"dataProcessingOptions\": [{\"optionName\": \"ADDEC2METADATA\"}]; flows[0].dataProcessingOptions[0].optionName ADDEC2METADATA",
            })
    void aWrongFlowIsToldByTheMembersName(String members, String message) {
        assertThatThrownBy(() -> flow(members))
                .isInstanceOf(AgentConfigException.class)
                .message()
                .startsWith(message);
    }

    @Test
    void aDeliveryStreamGetsItsRecordsThroughItsOwnStream() {
        assertThat(flow("\"filePattern\": \"/a\", \"deliveryStream\": \"logs\"").flows().get(0).stream())
                .isEqualTo("firehose.logs");
    }

    @ParameterizedTest
    @ValueSource(strings = {"assumeRoleARN", "userDefinedCredentialsProvider.classname"})
    void rolesAreRefused(String member) {
        assertThatThrownBy(() -> parse("{\"" + member + "\": \"x\", \"flows\": []}"))
                .isInstanceOf(AgentConfigException.class)
                .message()
                .startsWith(member + " ");
    }

    @Test
    void anEmptyKinesisStreamMayStandBesideADeliveryStream() {
        assertThat(flow("\"filePattern\": \"/a\", \"kinesisStream\": \"\", \"deliveryStream\": \"logs\"")
                        .flows())
                .extracting(FlowConfig::stream)
                .containsExactly("firehose.logs");
    }

    @Test
    void repeatedFlowsAreAddedAndOtherRepetitionsAreReported() {
        AgentConfig config = parse("""
                {"flows": [{"filePattern": "/a", "kinesisStream": "a"}],
                 "flows": [{"filePattern": "/b", "filePattern": "/c", "kinesisStream": "b"}]}
                {"flows": []}
                """);
        assertThat(config.flows()).extracting(FlowConfig::filePattern).containsExactly("/a", "/c");
        assertThat(config.remarks())
                .containsExactly(
                        "agent.json: filePattern is repeated in line 2; the earlier value has no effect",
                        "agent.json: the text after the closing brace in line 2 has no effect");
    }

    @Test
    void flowsInAgentDAreAdded(@TempDir Path directory) throws IOException {
        Path main = Files.writeString(directory.resolve("agent.json"), "{\"flows\": []}");
        Path includes = Files.createDirectory(directory.resolve("agent.d"));
        String text = "{\"endpoint\": \"x\", \"flows\": [{\"filePattern\": \"/a\", \"kinesisStream\": \"%s\"}]}";
        Files.writeString(includes.resolve("web.json"), text.formatted("web"));
        Files.writeString(includes.resolve("web.json.bak"), text.formatted("old"));
        AgentConfig config = AgentConfigReader.read(main, Map.of());
        assertThat(config.flows()).extracting(FlowConfig::stream).containsExactly("web");
        assertThat(config.remarks())
                .containsExactly(
                        "agent.d/web.json.bak: no effect: only files whose names end in .json are read",
                        "agent.d/web.json: endpoint: no effect: files in agent.d can only add flows");
        Files.writeString(includes.resolve("db.json"), text.formatted("d b"));
        assertThatThrownBy(() -> AgentConfigReader.read(main, Map.of()))
                .hasMessageStartingWith("agent.d/db.json: flows[0].kinesisStream must be 1 to 128 characters from");
        for (Path file : List.of(includes.resolve("db.json"), main)) {
            Files.writeString(file, "{}", StandardCharsets.UTF_16LE);
            assertThatThrownBy(() -> AgentConfigReader.read(main, Map.of()))
                    .isInstanceOf(AgentConfigException.class)
                    .hasMessageStartingWith(file + ": line 1 contains a zero byte")
                    .hasMessageEndingWith("save the file as UTF-8");
        }
    }

    @Test
    void otherMistakes() {
        List<String> texts =
                List.of("{", "[]", "{}", "{\"flows\": {}}", "{\"flows\": [1]}", "{\"awsAccessKeyId\": \"a\"}");
        assertThat(texts)
                .allSatisfy(text -> assertThatThrownBy(() -> parse(text)).isInstanceOf(AgentConfigException.class));
        String twice = "{\"filePattern\": \"/a\", \"kinesisStream\": \"b\"}";
        assertThatThrownBy(() -> parse("{\"flows\": [" + twice + "," + twice + "]}"))
                .hasMessageStartingWith("flows[1].filePattern goes to b in another flow too");
    }
}
