package io.millrace.kafkaclients;

import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/** One broker of Apache Kafka in its own JVM. */
record RealKafka(Program broker, int port) implements AutoCloseable {

    /** Starts it, and waits until it responds. */
    static RealKafka start(Path directory) throws IOException {
        return start(directory, TestPorts.row(2), "");
    }

    /** Starts one whose cleaner looks for work five times a second. */
    static RealKafka startWithCleaner(Path directory) throws IOException {
        return start(directory, TestPorts.row(2), "log.cleaner.enable=true\nlog.cleaner.backoff.ms=200\n");
    }

    /** Starts one that accepts transactions. */
    static RealKafka startWithTransactions(Path directory) throws IOException {
        return start(
                directory,
                TestPorts.row(2),
                "transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\ntransaction.state.log.num.partitions=1\n");
    }

    /** Starts one that enforces ACLs. The users admin and alice sign in at {@link #saslPort} with the password "secret". */
    static RealKafka startWithAcls(Path directory) throws IOException {
        int port = TestPorts.row(3);
        return start(directory, port, """
                listeners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d,SASL_PLAINTEXT://127.0.0.1:%d
                listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
                sasl.enabled.mechanisms=PLAIN
                listener.name.sasl_plaintext.plain.sasl.jaas.config=%s required user_admin="secret" user_alice="secret";
                authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
                super.users=User:admin;User:ANONYMOUS
                """.formatted(port, port + 1, port + 2, PlainLoginModule.class.getName()));
    }

    /** Starts one with a cleaner and ACLs, whose {@link #saslPort} uses TLS. The user is admin, with the password "secret". */
    static RealKafka startWithTls(Path directory, TestAuthority.Certified identity) throws IOException {
        int port = TestPorts.row(3);
        Path keys = Files.writeString(directory.resolve("broker.pem"), identity.privateKey() + identity.certificate());
        return start(directory, port, """
                listeners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d,SASL_SSL://127.0.0.1:%d
                listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL
                sasl.enabled.mechanisms=PLAIN
                listener.name.sasl_ssl.plain.sasl.jaas.config=%s required user_admin="secret";
                ssl.keystore.type=PEM
                ssl.keystore.location=%s
                authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
                super.users=User:admin;User:ANONYMOUS
                log.cleaner.enable=true
                log.cleaner.backoff.ms=200
                """.formatted(port, port + 1, port + 2, PlainLoginModule.class.getName(), keys));
    }

    /** Starts one with ACLs, SCRAM over TLS at {@link #saslPort}, and client certificates at the port after that. */
    static RealKafka startWithUsers(
            Path directory, TestAuthority.Certified identity, Path clientAuthority, String rules) throws IOException {
        int port = TestPorts.row(4);
        Path keys = Files.writeString(directory.resolve("broker.pem"), identity.privateKey() + identity.certificate());
        return start(directory, port, """
                listeners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d,SASL_SSL://127.0.0.1:%d,SSL://127.0.0.1:%d
                listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL,SSL:SSL
                sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512
                listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=%s required;
                listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=%<s required;
                ssl.keystore.type=PEM
                ssl.keystore.location=%s
                ssl.truststore.type=PEM
                ssl.truststore.location=%s
                ssl.client.auth=required
                ssl.principal.mapping.rules=%s
                authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
                super.users=User:ANONYMOUS
                metadata.log.max.record.bytes.between.snapshots=1000
                """.formatted(
                port, port + 1, port + 2, port + 3, ScramLoginModule.class.getName(), keys, clientAuthority, rules));
    }

    /** Starts one with a cleaner and ACLs, whose {@link #saslPort} accepts alice's password, and tokens that the given keys have signed. */
    static RealKafka startWithTokens(Path directory, Path keys) throws IOException {
        int port = TestPorts.row(3);
        return start(
                directory,
                port,
                """
                listeners=PLAINTEXT://127.0.0.1:%1$d,CONTROLLER://127.0.0.1:%2$d,SASL://127.0.0.1:%3$d
                listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT
                sasl.enabled.mechanisms=PLAIN,OAUTHBEARER
                listener.name.sasl.plain.sasl.jaas.config=%4$s.plain.PlainLoginModule required user_alice="secret";
                listener.name.sasl.oauthbearer.sasl.jaas.config=%4$s.oauthbearer.OAuthBearerLoginModule required;
                listener.name.sasl.oauthbearer.sasl.server.callback.handler.class=%4$s.oauthbearer.OAuthBearerValidatorCallbackHandler
                sasl.oauthbearer.jwks.endpoint.url=file:%5$s
                sasl.oauthbearer.expected.audience=kafka
                sasl.oauthbearer.expected.issuer=test
                authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
                super.users=User:admin;User:ANONYMOUS
                auto.create.topics.enable=false
                log.cleaner.enable=true
                log.cleaner.backoff.ms=200
                """.formatted(port, port + 1, port + 2, "org.apache.kafka.common.security", keys),
                "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file:" + keys);
    }

    /** Starts one with features that Millrace lacks. It only accepts Kerberos logins, so it needs no key distribution center. */
    static RealKafka startWithKerberos(Path directory) throws IOException {
        int port = TestPorts.row(3);
        return start(directory, port, """
                listeners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d,OFFICE://127.0.0.1:%d
                listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OFFICE:SASL_PLAINTEXT
                sasl.kerberos.service.name=kafka
                listener.name.office.gssapi.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required \
                isInitiator=false useKeyTab=true storeKey=true keyTab="%s" principal="kafka/localhost@MILLRACE.TEST";
                authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
                allow.everyone.if.no.acl.found=true
                delegation.token.secret.key=secret
                group.consumer.session.timeout.ms=50000
                group.share.delivery.count.limit=7
                """.formatted(
                        port, port + 1, port + 2, Files.write(directory.resolve("kafka.keytab"), new byte[] {5, 2})));
    }

    /** Adds broker 2 to this one's cluster. */
    RealKafka startSecond(Path directory) throws IOException {
        int own = TestPorts.row(2);
        return start(directory, own, """
                process.roles=broker
                node.id=2
                controller.quorum.voters=1@127.0.0.1:%d
                listeners=PLAINTEXT://127.0.0.1:%d
                """.formatted(port + 1, own));
    }

    private static RealKafka start(Path directory, int port, String moreSettings, String... jvmOptions)
            throws IOException {
        String settings = Files.writeString(
                        directory.resolve("kafka.properties"),
                        """
                process.roles=broker,controller
                node.id=1
                controller.quorum.voters=1@127.0.0.1:%2$d
                listeners=PLAINTEXT://127.0.0.1:%1$d,CONTROLLER://127.0.0.1:%2$d
                controller.listener.names=CONTROLLER
                log.dirs=%3$s
                log.cleaner.enable=false
                log.initial.task.delay.ms=3600000
                offsets.topic.replication.factor=1
                offsets.topic.num.partitions=1
                share.coordinator.state.topic.replication.factor=1
                share.coordinator.state.topic.min.isr=1
                share.coordinator.state.topic.num.partitions=1
                transaction.state.log.replication.factor=1
                transaction.state.log.min.isr=1
                transaction.state.log.num.partitions=1
                transaction.abort.timed.out.transaction.cleanup.interval.ms=500
                group.initial.rebalance.delay.ms=0
                """.formatted(port, port + 1, directory.resolve("kafka-logs")) + moreSettings)
                .toString();
        try (Program format = run(
                directory,
                List.of(),
                "kafka.tools.StorageTool",
                "format",
                "-t",
                "A".repeat(21) + "w",
                "-c",
                settings)) {
            if (format.exitCode(Duration.ofMinutes(2)) != 0) {
                throw new AssertionError("Kafka's storage was not formatted" + format.logTail());
            }
        }
        return resume(directory, port, jvmOptions);
    }

    /** Starts a broker on the settings and data that a directory has already, and waits until it responds. */
    static RealKafka resume(Path directory, int port, String... jvmOptions) throws IOException {
        String settings = directory.resolve("kafka.properties").toString();
        RealKafka kafka = new RealKafka(run(directory, List.of(jvmOptions), "kafka.Kafka", settings), port);
        try (RawClient client = new RawClient(port)) {
            Await.until(
                    "Kafka responds",
                    Duration.ofMinutes(3),
                    () -> client.send(Requests.metadata(false), 12).isPresent(),
                    kafka.broker()::logTail);
            return kafka;
        } catch (AssertionError e) {
            kafka.close();
            throw e;
        }
    }

    int saslPort() {
        return port + 2;
    }

    String bootstrap() {
        return "127.0.0.1:" + port;
    }

    static Program run(Path directory, List<String> jvmOptions, String mainClass, String... arguments) {
        List<String> command = MavenLibraries.java("kafka-4", mainClass, arguments);
        command.addAll(1, jvmOptions);
        return Program.start(directory.resolve(mainClass + ".log"), directory, command);
    }

    @Override
    public void close() {
        broker.close();
    }
}
