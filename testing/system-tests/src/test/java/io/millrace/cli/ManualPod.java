package io.millrace.cli;

import io.millrace.cli.dev.DevCertificate;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A server that speaks TLS and lets in nobody without proof, and an identity provider whose tokens it takes. */
final class ManualPod implements AutoCloseable {

    private static final String NAME = "pod";
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Path authority;
    private final Path token;
    private final LocalIdentityProvider provider;
    private final ManualCluster cluster;

    /**
     * Starts both.
     *
     * @param directory gets the folder of the server
     * @param work gets the certificates that the pages name
     */
    ManualPod(Path directory, Path work, SystemEnvironment environment) throws IOException {
        TestAuthority signer = new TestAuthority("authority");
        authority = Files.writeString(work.resolve("ca.crt"), signer.certificate());
        DevCertificate own = new DevCertificate(work.resolve("server.crt"), work.resolve("server.key"));
        Instant nextYear = Instant.now().plus(Duration.ofDays(365));
        signer.certify("server", nextYear).write(own.certificate(), own.privateKey());
        signer.certify("billing", nextYear).write(work.resolve("billing.crt"), work.resolve("billing.key"));
        provider = LocalIdentityProvider.start(own);
        provider.awaitReady();
        token = directory.resolve("token");
        Files.writeString(token, token(directory));
        Map<String, String> settings = new HashMap<>(provider.settings());
        settings.put("security.oidc.trusted-certificates", authority.toString());
        settings.put("security.authentication", "required");
        settings.put("tls.certificate", own.certificate().toString());
        settings.put("tls.private-key", own.privateKey().toString());
        settings.put("tls.trusted-certificates", authority.toString());
        cluster = new ManualCluster(directory, environment, List.of(NAME), List.of(), settings);
        cluster.awaitReady();
    }

    private String token(Path directory) {
        try (Program call = Program.start(
                directory.resolve("token-call"),
                directory,
                List.of(
                        "curl",
                        "--silent",
                        "--show-error",
                        "--fail",
                        "--cacert",
                        authority.toString(),
                        "--user",
                        "shop:shop",
                        "--data",
                        "grant_type=client_credentials",
                        provider.issuer() + "/token"))) {
            if (call.exitCode(TIMEOUT) != 0) {
                throw new IllegalStateException("the provider gives no token" + call.logTail());
            }
            return call.output().replaceAll("(?s).*\"access_token\":\"([^\"]*).*", "$1");
        }
    }

    /** Variables of commands that are typed at the server; all of them use TLS. */
    Map<String, String> login() {
        Map<String, String> login = new HashMap<>(cluster.login(NAME));
        login.put("MANUAL_AUTHORITY", authority.toString());
        return login;
    }

    Path settings() {
        return cluster.settings(NAME);
    }

    /** What stands for the addresses and the absolute paths of the pages. */
    Map<String, String> places() {
        return Map.of(
                "/etc/millrace/tls/ca.crt",
                authority.toString(),
                "/run/secrets/token",
                token.toString(),
                "login.example.com/realms/shop/batch-7",
                provider.name() + "/shop",
                "localhost:7400",
                cluster.endpoint(NAME));
    }

    @Override
    public void close() {
        cluster.close();
        provider.close();
    }
}
