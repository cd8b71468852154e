package io.millrace.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceClientBuilder;
import io.millrace.testkit.TestPorts;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class TlsOptionsTest {
    private static final Map<String, String> ENVIRONMENT = Map.of("MILLRACE_TLS_CA", "missing-variable.crt");

    @Test
    void theVariableTurnsTlsOnAndTheOptionOverridesIt() {
        assertThat(TlsOptions.resolve(null, Map.of("MILLRACE_TLS_CA", ""))).isEmpty();
        assertThatThrownBy(() -> connect(TlsOptions.resolve(null, ENVIRONMENT)))
                .hasMessageContaining("missing-variable.crt");
        assertThatThrownBy(() -> connect(TlsOptions.resolve(parse("--tls --tls-ca missing-option.crt"), ENVIRONMENT)))
                .hasMessageContaining("missing-option.crt");
    }

    @ParameterizedTest
    @CsvSource({"--tls-ca a --tls-cert c, --tls-key", "--tls-ca a --tls-key k, --tls-cert"})
    void anIncompleteClientCertificateIsRejected(String given, String missing) {
        assertThatThrownBy(() -> connect(TlsOptions.resolve(parse("--tls " + given), Map.of())))
                .hasMessageEndingWith("add " + missing);
    }

    private static TlsOptions parse(String arguments) {
        return CommandLine.populateCommand(new TlsOptions(), arguments.split(" ", -1));
    }

    private static void connect(Optional<TlsOptions> options) {
        MillraceClientBuilder builder = MillraceClient.builder().endpoint("127.0.0.1:" + TestPorts.next());
        options.orElseThrow().secure(builder);
        builder.build().close();
    }
}
