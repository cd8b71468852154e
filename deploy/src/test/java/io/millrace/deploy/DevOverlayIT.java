package io.millrace.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server process with the settings and files of the dev overlay. */
@Needs(Tool.KUBECTL)
class DevOverlayIT {

    @Test
    void aServerAcceptsTheManualsTokenSettingsServesItsPortsAndStopsWithSuccess(@TempDir Path directory)
            throws IOException {
        Matcher ca = Pattern.compile("(/var/run/secrets/\\S+/ca\\.crt)")
                .matcher(Files.readString(Path.of("../docs/operate/identity-providers.md")));
        assertThat(ca.find()).isTrue();
        try (LocalPods pods = new LocalPods(directory, Kubectl.overlay("dev"))) {
            Program server = pods.startServer(Map.of(
                    "MILLRACE_SECURITY_OIDC_ISSUER",
                    "https://127.0.0.1:" + TestPorts.next(),
                    "MILLRACE_SECURITY_OIDC_AUDIENCE",
                    "millrace",
                    "MILLRACE_SECURITY_OIDC_TRUSTED_CERTIFICATES",
                    ca.group(1)));

            assertThat(Command.run(
                            "curl",
                            "-sS",
                            "--noproxy",
                            "*",
                            "http://localhost:" + pods.port(pods.server().port("console"))))
                    .contains("<title>");
            assertThat(Command.run(
                            "curl",
                            "-sS",
                            "--noproxy",
                            "*",
                            "--cacert",
                            "k8s/overlays/dev/development.crt",
                            "-HX-Amz-Target: Kinesis_20131202.ListStreams",
                            "-HContent-Type: application/x-amz-json-1.1",
                            "-d{}",
                            "https://localhost:" + pods.port(pods.server().port("kinesis-tls"))))
                    .contains("StreamNames");
            KafkaRoundTrip.check(pods.port(pods.server().port("kafka")), Map.of());
            KafkaRoundTrip.check(pods.port(9094), Map.of());

            server.terminate();
            assertThat(server.exitCode(Await.LIMIT)).as(server.logTail()).isZero();
            assertThat(server.output()).contains("Stopped");
        }
    }
}
