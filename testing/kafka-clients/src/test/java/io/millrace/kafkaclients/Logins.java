package io.millrace.kafkaclients;

import io.millrace.testkit.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/** Creates the security settings of Kafka clients. */
final class Logins {
    private Logins() {}

    static Map<String, String> sasl(String mechanism, String user, String password) {
        Class<?> module = mechanism.equals("PLAIN") ? PlainLoginModule.class : ScramLoginModule.class;
        return Map.of(
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                "%s required username=\"%s\" password=\"%s\";".formatted(module.getName(), user, password));
    }

    static Map<String, String> certificate(TestAuthority.Certified own) {
        return Map.of(
                "ssl.keystore.type",
                "PEM",
                "ssl.keystore.key",
                own.privateKey(),
                "ssl.keystore.certificate.chain",
                own.certificate());
    }

    static Map<String, String> overTls(TestAuthority servers, Map<String, String> login) {
        Map<String, String> settings = new HashMap<>(login);
        settings.put("security.protocol", login.containsKey("sasl.mechanism") ? "SASL_SSL" : "SSL");
        settings.put("ssl.truststore.type", "PEM");
        settings.put("ssl.truststore.certificates", servers.certificate());
        return settings;
    }

    /** Writes the TLS files of a server that has an authority for clients too, and returns its settings. */
    static Map<String, String> serverSettings(Path directory, TestAuthority servers, TestAuthority clients)
            throws IOException {
        Path certificate = directory.resolve("server.crt");
        Path key = directory.resolve("server.key");
        servers.certify("server", Instant.parse("2100-01-01T00:00:00Z")).write(certificate, key);
        return Map.of(
                "tls.certificate",
                certificate.toString(),
                "tls.private-key",
                key.toString(),
                "tls.trusted-certificates",
                Files.writeString(directory.resolve("ca.crt"), servers.certificate())
                        .toString(),
                "tls.client-authorities",
                Files.writeString(directory.resolve("clients.crt"), clients.certificate())
                        .toString());
    }
}
