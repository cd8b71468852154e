package io.millrace.kinesislibs;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestIssuer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the KCL with nothing but a token file, through expiries of its credentials and an outage of the issuer.
 *
 * <p>Its regular counterpart is {@code RolesIT}.
 */
@Tag("long")
class KclRolesIT {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final Duration SESSION = Duration.ofSeconds(15);
    private static final String ROLE = "arn:aws:iam::000000000000:role/reader";
    private static final Pattern GRANT =
            Pattern.compile("\"eventTime\":\"([^\"]+)\",\"eventName\":\"AssumeRoleWithWebIdentity\"");

    @ParameterizedTest
    @ValueSource(strings = {"fan-out", "polling"})
    void everyRecordIsProcessedInOrder(String retrieval, @TempDir Path directory) throws IOException {
        String name = "kcl-roles-" + retrieval;
        Deliveries deliveries = new Deliveries();
        try (TestIssuer issuer = new TestIssuer();
                KinesisServers servers = KinesisServers.start(name, 1, settings(issuer, directory));
                Collector collector = new Collector(deliveries)) {
            grant(servers);
            servers.create(name, 2);
            NumberedPuts puts = new NumberedPuts(servers.kinesis(), name);
            Path token = Files.writeString(directory.resolve("token"), issuer.token("worker", "shop"));
            try (Program worker = Libraries.kcl(
                    name,
                    Map.of(
                            "application",
                            name,
                            "worker",
                            "first",
                            "stream",
                            name,
                            "retrieval",
                            retrieval,
                            "kinesis",
                            servers.url(0),
                            "report",
                            String.valueOf(collector.port()),
                            "access-key",
                            "unknown",
                            "role",
                            ROLE,
                            "token-file",
                            token.toString()))) {
                Runnable round = () -> {
                    puts.more(1_000).join();
                    Await.until(
                            "all records are delivered",
                            LIMIT,
                            () -> deliveries.distinct() == puts.stored(),
                            worker::logTail);
                };
                round.run();
                issuer.stop();
                for (int expiry = 0; expiry < 2; expiry++) {
                    Instant end = lastGrant(directory).plus(SESSION);
                    Await.until(
                            "the credentials have expired and were replaced",
                            LIMIT,
                            () -> lastGrant(directory).isAfter(end),
                            worker::logTail);
                    round.run();
                }
            }
            assertThat(deliveries.violations()).isEmpty();
        }
    }

    private static Map<String, String> settings(TestIssuer issuer, Path logs) {
        Map<String, String> settings = new HashMap<>(issuer.settings());
        settings.put("security.max-role-session", SESSION.toSeconds() + "s");
        settings.put("gateway.authentication", "required");
        settings.put("access-log.dir", "'" + logs + "'");
        return settings;
    }

    private static void grant(KinesisServers servers) {
        try (MillraceClient client =
                MillraceClient.builder().endpoints(servers.endpoints()).build()) {
            client.access().putPolicy("assume", """
                    {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "sts:AssumeRoleWithWebIdentity", "Resource": "%s"}}""".formatted(ROLE));
            client.access().putIdentity(new IdentityDescription("role/reader", List.of("Consumer"), List.of()));
            client.access().putIdentity(new IdentityDescription("group/pods:shop", List.of("assume"), List.of()));
        }
    }

    private static Instant lastGrant(Path logs) {
        return GRANT.matcher(Assertions.contentOf(logs.resolve("access.log").toFile()))
                .results()
                .map(line -> Instant.parse(line.group(1)))
                .max(Instant::compareTo)
                .orElseThrow();
    }
}
