package io.millrace.kafkaclients;

import static io.millrace.testkit.cluster.SharedCluster.Kind.SECURED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;

/** ACLs that Kafka's admin client writes, and what they mean for real clients of every protocol. */
class AclsIT {

    @SharedCluster(SECURED)
    private static TestCluster cluster;

    private static MillraceClient operator;
    private static Admin admin;

    @BeforeAll
    static void start() throws Exception {
        operator = cluster.client();
        admin = cluster.kafka().admin(sasl(TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET));
        admin.createTopics(List.of(new NewTopic("shop.orders", 1, (short) 1), new NewTopic("salaries", 1, (short) 1)))
                .all()
                .get();
    }

    @AfterEach
    void deleteAcls() throws Exception {
        admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();
    }

    @AfterAll
    static void stop() {
        admin.close();
    }

    @Test
    void theUsualAclsAreEnoughForAProducerAndAConsumer() throws Exception {
        NewAccessKey key = user("shop");
        grant(
                "ALLOW User:shop WRITE TOPIC shop.+",
                "ALLOW User:shop READ TOPIC shop.+",
                "ALLOW User:shop READ GROUP shop-+");

        try (var producer = cluster.kafka().producer(sasl(key));
                Admin own = cluster.kafka().admin(sasl(key))) {
            producer.send(new ProducerRecord<>("shop.orders", "k", "sold")).get();
            assertThatThrownBy(() -> producer.send(new ProducerRecord<>("salaries", "k", "v"))
                            .get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
            assertThat(own.listTopics().names().get()).containsExactly("shop.orders");
            assertThat(own.describeTopics(
                                    List.of("shop.orders"),
                                    new DescribeTopicsOptions().includeAuthorizedOperations(true))
                            .allTopicNames()
                            .get()
                            .get("shop.orders")
                            .authorizedOperations())
                    .containsOnly(
                            AclOperation.READ,
                            AclOperation.WRITE,
                            AclOperation.DESCRIBE,
                            AclOperation.DESCRIBE_CONFIGS);
        }
        Map<String, Object> settings = new HashMap<>(sasl(key));
        settings.putAll(Map.of("group.id", "shop-billing", "group.protocol", "consumer"));
        try (var consumer = cluster.kafka().consumer(settings)) {
            consumer.subscribe(List.of("shop.orders"));
            Await.until(
                    "a record arrives",
                    () -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
            consumer.commitSync();
        }
    }

    @Test
    void aDenyOverridesAPolicyOnEveryProtocol() throws Exception {
        NewAccessKey key = user("intern", "Administrator");
        try (MillraceClient grpc = MillraceClient.builder()
                        .endpoint(cluster.endpoint())
                        .accessKey(key.key().id(), key.secret())
                        .build();
                KinesisClient kinesis = KinesisClient.builder()
                        .endpointOverride(cluster.gateway(0))
                        .region(Region.US_EAST_1)
                        .credentialsProvider(StaticCredentialsProvider.create(
                                AwsBasicCredentials.create(key.key().id(), key.secret())))
                        .httpClientBuilder(UrlConnectionHttpClient.builder())
                        .build();
                var producer = cluster.kafka().producer(sasl(key))) {
            Runnable put = () -> kinesis.putRecord(
                    r -> r.streamName("salaries").partitionKey("k").data(SdkBytes.fromUtf8String("v")));
            put.run();
            producer.send(new ProducerRecord<>("salaries", "k", "v")).get();

            grant("DENY User:intern ALL TOPIC salaries 127.0.0.0/8");

            assertThatThrownBy(put::run).hasMessageContaining("with an explicit deny in an ACL");
            assertThatThrownBy(() -> grpc.admin().deleteStream("salaries"))
                    .hasMessageContaining("with an explicit deny in an ACL");
            assertThatThrownBy(() -> producer.send(new ProducerRecord<>("salaries", "k", "v"))
                            .get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
        }
    }

    @Test
    void aUserCannotGrantItselfAnything() throws Exception {
        NewAccessKey key = user("greedy", "ReadOnly", "Producer", "Consumer");
        grant("ALLOW User:greedy ALL TOPIC *", "ALLOW User:greedy ALL GROUP *", "DENY User:greedy READ TOPIC salaries");

        try (Admin own = cluster.kafka().admin(sasl(key))) {
            assertThatThrownBy(() -> own.createAcls(
                                    List.of(AclRequests.binding("ALLOW User:greedy ALL CLUSTER kafka-cluster")))
                            .all()
                            .get())
                    .hasCauseInstanceOf(ClusterAuthorizationException.class);
            assertThatThrownBy(() ->
                            own.deleteAcls(List.of(AclBindingFilter.ANY)).all().get())
                    .hasCauseInstanceOf(ClusterAuthorizationException.class);
        }
        assertThat(operator.access().acls()).hasSize(3);
    }

    @Test
    void aLargeRequestReadsBackExactlyAndTheSdkSeesTheSame() throws Exception {
        List<AclBinding> acls = IntStream.range(0, 2_500)
                .mapToObj(i -> AclRequests.binding("ALLOW User:CN=käufer-" + i + ",O=shop READ GROUP a/b:" + i))
                .toList();
        admin.createAcls(acls).all().get();

        assertThat(Set.copyOf(admin.describeAcls(AclBindingFilter.ANY).values().get()))
                .isEqualTo(Set.copyOf(acls));
        var some = operator.access().acls().subList(0, 100);
        assertThat(operator.access().deleteAcls(some)).isEqualTo(some);
        assertThat(operator.access().deleteAcls(some)).isEmpty();
        operator.access().createAcls(some);
        assertThat(admin.deleteAcls(acls.stream().map(AclBinding::toFilter).toList())
                        .all()
                        .get())
                .hasSize(acls.size());
    }

    private static void grant(String... acls) throws Exception {
        admin.createAcls(Stream.of(acls).map(AclRequests::binding).toList())
                .all()
                .get();
    }

    private static NewAccessKey user(String name, String... policies) {
        operator.access().putIdentity(new IdentityDescription("user/" + name, List.of(policies), List.of()));
        return operator.access().createAccessKey(name, "");
    }

    private static Map<String, String> sasl(NewAccessKey key) {
        return sasl(key.key().id(), key.secret());
    }

    private static Map<String, String> sasl(String user, String password) {
        return Map.of(
                "security.protocol", "SASL_PLAINTEXT",
                "sasl.mechanism", "PLAIN",
                "sasl.jaas.config",
                        "%s required username=\"%s\" password=\"%s\";"
                                .formatted(PlainLoginModule.class.getName(), user, password));
    }
}
