package io.millrace.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.CommandLineHarness;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.TerminalTraits;
import io.millrace.common.file.ClusterContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ContextsTest {

    private final CommandLineHarness cli = new CommandLineHarness();
    private Path contexts;

    @BeforeEach
    void createContext(@TempDir Path home) throws IOException {
        cli.variables.put("HOME", home.toString());
        contexts = Files.createDirectories(home.resolve(".config/millrace"));
        Files.writeString(contexts.resolve("prod.yaml"), "endpoint: [127.0.0.2, '127.0.0.3:7500']\n");
    }

    @AfterEach
    void close() {
        cli.close();
    }

    @Test
    void confirmationsNameTheCluster() {
        cli.traits = new TerminalTraits(true, true, true, false, 80);
        cli.input = "n\n";
        cli.variables.put("MILLRACE_CONTEXT", "missing");
        assertThat(cli.run("queue", "purge", "mail", "--context", "prod")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).startsWith("This changes the cluster prod (127.0.0.2:7400, 127.0.0.3:7500).");
        cli.variables.put("MILLRACE_CONTEXT", "");
        assertThat(cli.run("stream", "purge", "orders", "--endpoint", "127.0.0.4"))
                .isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).startsWith("This changes the cluster 127.0.0.4:7400.");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"--endpoint=127.0.0.1:1", "--access-key=a:b", "--token-file=t", "--server-settings=s", "--tls"})
    void rejectsOtherConnectionOptions(String option) {
        String name = option.replaceFirst("=.*", "");
        assertThat(cli.run("group", "list", "--context", "prod", option)).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains(name + " cannot be combined with --context prod");
        cli.variables.put("MILLRACE_CONTEXT", "prod");
        assertThat(cli.run("group", "list", option)).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains(name + " cannot be combined with MILLRACE_CONTEXT=prod");
    }

    @ParameterizedTest
    @CsvSource({
        "prd,These contexts exist: prod.",
        "../prod,is not the name of a context",
        "'',--context is empty",
        "a=b,is not the name"
    })
    void neverFallsBackToAnotherCluster(String name, String message) {
        assertThat(cli.run("group", "list", "--context", name)).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains(message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void readsFilesAsEditorsSaveThem(String encoding) throws IOException {
        Charset charset = Charset.forName(encoding);
        Files.writeString(contexts.resolve("prod.secret"), "\uFEFFs3cret\r\n\r\n", charset);
        Files.writeString(
                contexts.resolve("prod.yaml"),
                "\uFEFFEndpoint: 127.0.0.2:7400 # main\r\n\r\nTLS: True\r\naccess-key-id: 007\r\nsecret-access-key-file: prod.secret\r\n",
                charset);
        ClusterContext context = ClusterContext.chosen(Optional.of("prod"), cli.variables, option -> false)
                .orElseThrow();
        assertThat(context.endpoints()).hasToString("[127.0.0.2:7400]");
        assertThat(context.tls()).isTrue();
        assertThat(context.accessKeyId()).contains("007");
        assertThat(context.secret()).isEqualTo("s3cret");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "secret-access-key: s3cret|line 2: 'secret-access-key' is not a key",
                "token-file: s3cret|token-file does not name an existing file",
                "token-file: \"s3cret|is not valid YAML",
                "access-key-id: a|also needs secret-access-key-file",
                "endpoint: 127.0.0.3|endpoint is set twice",
                "tls: maybe|Use true or false",
                "tls-ca:|tls-ca needs one value"
            })
    void namesTheFaultOfAFileWithoutItsSecrets(String line, String message) throws IOException {
        Files.writeString(contexts.resolve("prod.yaml"), "endpoint: 127.0.0.2\n" + line);
        assertThat(cli.run("group", "list", "--context", "prod")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("prod.yaml", message).doesNotContain("s3cret");
    }

    @Test
    void aClientCertificateImpliesTlsAndNeedsNoAuthorities() throws IOException {
        Files.writeString(contexts.resolve("own.crt"), "not PEM");
        Files.writeString(contexts.resolve("own.key"), "not PEM");
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
                CommandLineHarness connected = CommandLineHarness.connected()) {
            Files.writeString(
                    contexts.resolve("prod.yaml"),
                    "endpoint: 127.0.0.1:" + listener.getLocalPort() + "\ntls-cert: own.crt\ntls-key: own.key\n");
            assertThat(ClusterContext.chosen(Optional.of("prod"), cli.variables, option -> false))
                    .hasValueSatisfying(context -> assertThat(context.tls()).isTrue());
            connected.variables.putAll(cli.variables);
            // The client gets as far as reading the certificate.
            assertThat(connected.run("group", "list", "--context", "prod")).isNotZero();
            assertThat(connected.err).contains("own.").doesNotContain("tls-ca");
        }
    }
}
