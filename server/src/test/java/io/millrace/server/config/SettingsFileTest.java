package io.millrace.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.id.NodeId;
import io.millrace.testkit.SavedText;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Settings as people write and save them. */
class SettingsFileTest {

    private static final String SECRET = "0123456789abcdef";

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource
    void readsEachEncoding(SavedText saved) throws IOException {
        Path file = Files.write(directory.resolve("m.yaml"), saved.bytes("""
                node:
                  id: n7
                  zone: K\u00f6ln
                cluster.secret: |
                  0123456789abcdef
                """));
        ServerConfig config = ConfigLoader.load(file, Map.of());
        assertThat(config.node()).isEqualTo(new NodeConfig(new NodeId("n7"), "K\u00f6ln"));
        assertThat(config.cluster().secret().value()).isEqualTo(SECRET);
    }

    @ParameterizedTest
    @CsvSource({"1GiB, 1073741824", "1GB, 1000000000", "64 MiB, 67108864", "1.1gb, 1100000000", "70000001B, 70000001"})
    void readsSizesAndDurationsAsCommandsDo(String size, long bytes) throws IOException {
        Path file = Files.writeString(
                directory.resolve("m.yaml"),
                "cluster.secret: " + SECRET + "\nretention.interval: 1m30s\ndelivery.memory: " + size);
        ServerConfig config = ConfigLoader.load(file, Map.of());
        assertThat(config.retention().interval()).isEqualTo(Duration.ofSeconds(90));
        assertThat(config.delivery().memory().bytes()).isEqualTo(bytes);
    }

    @Test
    void saysWhereAFileInAnotherEncodingIsWrong() throws IOException {
        Path file = Files.write(
                directory.resolve("m.yaml"),
                "node.id: n7\nnode.zone: K\u00f6ln\n".getBytes(Charset.forName("windows-1252")));
        assertThatThrownBy(() -> ConfigLoader.load(file, Map.of()))
                .isInstanceOf(ConfigException.class)
                .hasMessage(file + ": line 2 is not UTF-8, perhaps Windows-1252; save the file as UTF-8");
    }

    @Test
    void refusesASecondDocument() {
        assertThatThrownBy(() -> parse("node.id: a\n---\nnode.zone: b\n"))
                .hasMessage("m.yaml: line 3: is in a second document, after '---'; put all settings into one document");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "---\nnode.id: a\n...\n",
                "%YAML 1.2\n---\nnode.id: a",
                "node.id: a\n---\n",
                "node.id: a\n---\n# the end\n"
            })
    void marksOfADocumentAreNoSettings(String yaml) {
        assertThat(parse(yaml).node().id()).isEqualTo(new NodeId("a"));
    }

    @Test
    void emptyFilesHaveTheDefaults() {
        for (String yaml : List.of("", "# nothing\n", "---\n", "{}")) {
            assertThat(parse(yaml)).isEqualTo(ConfigLoader.of(Map.of()));
        }
    }

    @Test
    void aliasesAndMergeKeysStandForWhatTheyName() {
        ServerConfig config = parse("""
                node: {id: &name n7, zone: *name}
                retention: &times {interval: 1m, reclaim-interval: 3m}
                security.oidc:
                  issuer: &issuer https://login.example.com/
                  audience: *name
                  jwks: *issuer
                """);
        assertThat(config.node().zone()).isEqualTo("n7");
        assertThat(config.security().oidc().jwks()).isEqualTo("https://login.example.com/");
        assertThat(parse("log: &l {level: debug, format: json}\nnode: {<<: {id: n7, zone: a}, zone: b}")
                        .node())
                .isEqualTo(new NodeConfig(new NodeId("n7"), "b"));
    }

    @Test
    void aMapThatContainsItselfIsRefused() {
        assertThatThrownBy(() -> parse("node: &n {id: *n}")).hasMessageContaining("nested too deeply to be a setting");
    }

    @Test
    void tagsOfOtherProgramsAreRefused() {
        assertThatThrownBy(() -> parse("cluster.secret: !vault 63383939386264386565"))
                .hasMessageStartingWith("m.yaml: cluster.secret: has the tag !vault");
    }

    /** As a block scalar has it, and a variable that was filled from a file. */
    @Test
    void lineEndsAfterAValueAreNoPartOfIt() {
        ServerConfig config = ConfigLoader.parse(
                "m.yaml",
                """
                cluster.secret: |
                  0123456789abcdef
                listen.advertised-host: |
                  n7.example
                security.sealing-keys:
                  - |
                    a-key-to-seal-with
                """,
                Map.of(
                        "MILLRACE_NODE_ZONE", "a\r\n",
                        "MILLRACE_NODE_ID", "n7\n",
                        "MILLRACE_TLS_MAX_CONNECTION_AGE", "20m\n",
                        "MILLRACE_DATA_DIR", "/data\n",
                        "MILLRACE_GATEWAY_ACCESS_KEYS", "ID:SECRET\n"));
        assertThat(config.cluster().secret().value()).isEqualTo(SECRET);
        assertThat(config.listen().advertisedHost()).isEqualTo("n7.example");
        assertThat(config.security().sealingKeys()).extracting(Secret::value).containsExactly("a-key-to-seal-with");
        assertThat(config.node()).isEqualTo(new NodeConfig(new NodeId("n7"), "a"));
        assertThat(config.data().dir()).isEqualTo(Path.of("/data"));
        assertThat(config.gateway().secrets()).isEqualTo(Map.of("ID", "SECRET"));
    }

    @Test
    void aPathMayBeginAtHomeAndIsNeverEmpty() {
        assertThat(parse("data.dir: ~/millrace").data().dir())
                .isEqualTo(Path.of(System.getProperty("user.home"), "millrace"));
        assertThat(parse("data.dir: .").data().dir()).isEqualTo(Path.of("."));
        assertThatThrownBy(() -> parse("data.dir: ''"))
                .hasMessage("m.yaml: data.dir: is empty; specify a path, or . for the working directory");
        assertThatThrownBy(() -> ConfigLoader.load(Map.of("MILLRACE_DATA_DIR", " ")))
                .hasMessageStartingWith("environment variable MILLRACE_DATA_DIR: data.dir: is empty");
    }

    @Test
    void aListMayBeOneTextWithCommas() {
        ServerConfig config = parse("""
                roles: node, controller
                cluster.controllers: node-1@a:1:2, n2@b:1:2,n3@c:1:2
                gateway.access-keys: ID:SEC,RET
                """);
        assertThat(config.roles()).containsExactly(Role.CONTROLLER, Role.NODE);
        assertThat(config.cluster().controllers())
                .extracting(ControllerAddress::host)
                .containsExactly("a", "b", "c");
        assertThat(config.gateway().secrets()).isEqualTo(Map.of("ID", "SEC,RET"));
    }

    @Test
    void truthMayBeginWithACapital() {
        assertThat(parse("listen.insecure: True").listen().insecure()).isTrue();
    }

    @Test
    void endpointsHaveIpv6AddressesInBrackets() {
        for (String host : List.of("'::1'", "'[::1]'")) {
            ServerConfig config = parse("listen.host: " + host);
            assertThat(config.listen().host()).isEqualTo("::1");
            assertThat(config.advertisedEndpoint()).isEqualTo("[::1]:7400");
            assertThat(config.advertisedRaftAddress()).isEqualTo("[::1]:7401");
            assertThat(config.cluster().controllers()).hasToString("[node-1@[::1]:7400:7401]");
            assertThat(config.isExposed()).isFalse();
        }
        assertThatThrownBy(() -> parse("listen.host: '[::]'"))
                .hasMessageContaining("listen.advertised-host: is not set");
    }

    @ParameterizedTest
    @ValueSource(strings = {"project_node_1", "n7.example:7400", "http://n7.example", "n7.example/", "a b"})
    void aHostIsANameOrAnAddress(String host) {
        assertThatThrownBy(() -> parse("listen.advertised-host: " + host))
                .hasMessageStartingWith(
                        "m.yaml: listen.advertised-host: '" + host + "' is not the name or address of a host;");
        assertThatThrownBy(() -> parse("cluster.controllers: ['node-1@" + host + ":1:2']"))
                .hasMessageContaining("'" + host + "' is not the name or address of a host");
    }

    private static ServerConfig parse(String yaml) {
        return ConfigLoader.parse("m.yaml", yaml, Map.of());
    }
}
