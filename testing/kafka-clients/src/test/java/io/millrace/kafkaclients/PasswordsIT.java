package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.access.acl.KafkaUsers;
import io.millrace.client.AccessClient;
import io.millrace.client.NewAccessKey;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.util.HexFormat;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnacceptableCredentialException;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Manages and uses passwords with Kafka's Java client. */
class PasswordsIT {
    private static final String SCRAM = "SCRAM-SHA-512";

    @SharedCluster(SharedCluster.Kind.SECURED)
    private static TestCluster cluster;

    @ParameterizedTest
    @ValueSource(strings = {"SCRAM-SHA-256", SCRAM, "PLAIN"})
    void onlyTheCurrentPasswordWorks(String mechanism) throws Exception {
        cluster.client().access().setPassword("shop", "först");
        signIn(mechanism, "shop", "först");
        cluster.client().access().setPassword("shop", "second");
        signIn(mechanism, "shop", "second");
        assertThatThrownBy(() -> signIn(mechanism, "shop", "först"))
                .hasCauseInstanceOf(SaslAuthenticationException.class);
        assertThatThrownBy(() -> signIn(mechanism, "unknown", "second"))
                .hasCauseInstanceOf(SaslAuthenticationException.class);
    }

    @Test
    void aChangeKeepsAConnectionAndADeletionEndsIt() throws Exception {
        try (Admin operator = admin(TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET);
                RawClient connection = new RawClient(cluster.config(0).kafka().port())) {
            alter(operator, upsertion("billing", "first"));
            assertThat(operator.describeUserScramCredentials().all().get())
                    .doesNotContainKey(TestCluster.OPERATOR)
                    .hasEntrySatisfying(
                            "billing",
                            it -> assertThat(it.credentialInfos())
                                    .containsExactly(
                                            upsertion("billing", "first").credentialInfo()));
            assertThat(connection.send(new SaslHandshakeRequestData().setMechanism("PLAIN"), 1))
                    .isPresent();
            assertThat(connection.send(
                            new SaslAuthenticateRequestData().setAuthBytes("\0billing\0first".getBytes(UTF_8)), 2))
                    .isPresent();

            alter(operator, upsertion("billing", "second"));
            assertThat(connection.send(Requests.metadata(false), 12)).isPresent();

            alter(operator, new UserScramCredentialDeletion("billing", ScramMechanism.SCRAM_SHA_512));
            alter(operator, upsertion("billing", "third"));
            assertThat(connection.send(Requests.metadata(false), 12)).isEmpty();
        }
    }

    @Test
    void aPasswordGainsNothingThatWasNotGranted() throws Exception {
        AccessClient access = cluster.client().access();
        access.putPolicy("own-keys", """
                {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "millrace:CreateAccessKey",
                 "Resource": "arn:aws:millrace:*:*:user/${aws:username}"}}""");
        String bossKey = cluster.key("boss", "Administrator").key().id();
        NewAccessKey key = cluster.key("team", "own-keys");
        try (Admin operator = admin(TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET);
                Admin team = admin(key.key().id(), key.secret())) {
            operator.createAcls(List.of(AclRequests.binding("ALLOW User:team ALL CLUSTER kafka-cluster")))
                    .all()
                    .get();
            alter(team, upsertion("team", "mine"));
            for (String other : List.of("boss", "admin", "new", "x:user/team", bossKey)) {
                assertThatThrownBy(() -> alter(team, upsertion(other, "mine")))
                        .hasCauseInstanceOf(ClusterAuthorizationException.class);
            }
            assertThatThrownBy(() -> alter(operator, upsertion("role/boss", "mine")))
                    .hasCauseInstanceOf(UnacceptableCredentialException.class);
            assertThatThrownBy(() -> alter(
                            operator,
                            new UserScramCredentialDeletion(TestCluster.OPERATOR, ScramMechanism.SCRAM_SHA_512)))
                    .hasCauseInstanceOf(UnacceptableCredentialException.class);
        }
        assertThatThrownBy(() -> access.setPassword(bossKey, "mine")).hasMessageContaining("ID of an access key");
    }

    @Test
    void aPatternForAllUsersDoesNotGiveAwayKafkasAdmin() throws Exception {
        cluster.client().access().putPolicy("all-keys", """
                {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "millrace:CreateAccessKey",
                 "Resource": "arn:aws:millrace:*:*:user/*"}}""");
        NewAccessKey key = cluster.key("helpdesk", "all-keys");
        try (Admin helpdesk = admin(key.key().id(), key.secret())) {
            alter(helpdesk, upsertion("customer", "mine"));
            assertThatThrownBy(() -> alter(helpdesk, upsertion("admin", "mine")))
                    .hasCauseInstanceOf(ClusterAuthorizationException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"team/app", "shop:orders", "svc$", "Order Service", "a=b,c", "jörg|7", "admin"})
    void aNameThatKafkaAcceptsGetsOnlyItsOwnAcls(String name) throws Exception {
        String topic = "of-" + HexFormat.of().formatHex(name.getBytes(UTF_8));
        AclBinding acl = new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
                new AccessControlEntry("User:" + name, "*", AclOperation.CREATE, AclPermissionType.ALLOW));
        try (Admin operator = admin(TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET)) {
            alter(operator, upsertion(name, "secret"));
            operator.createAcls(List.of(acl)).all().get();
            assertThat(operator.describeUserScramCredentials().all().get()).containsKey(name);
            // Kafka's client does not decode other letters than ASCII in its own SCRAM message.
            String mechanism = name.chars().allMatch(letter -> letter < 128) ? SCRAM : "PLAIN";
            try (Admin user = cluster.kafka().admin(Logins.sasl(mechanism, name, "secret"))) {
                create(user, topic);
                assertThatThrownBy(() -> create(user, "not-" + topic))
                        .hasCauseInstanceOf(TopicAuthorizationException.class);
            }
            String identity = KafkaUsers.user(name).orElseThrow();
            if (!name.equals("admin")) {
                assertThatThrownBy(() -> cluster.client().access().deleteIdentity(identity))
                        .hasMessageContaining("has ACLs");
            }
            operator.deleteAcls(List.of(acl.toFilter())).all().get();
            cluster.client().access().deleteIdentity(identity);
        }
    }

    private static void create(Admin admin, String topic) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1)), new CreateTopicsOptions().validateOnly(true))
                .all()
                .get();
    }

    private static UserScramCredentialUpsertion upsertion(String user, String password) {
        return new UserScramCredentialUpsertion(
                user, new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 8192), password);
    }

    private static void alter(Admin admin, UserScramCredentialAlteration change) throws Exception {
        admin.alterUserScramCredentials(List.of(change)).all().get();
    }

    private static Admin admin(String user, String password) {
        return cluster.kafka().admin(Logins.sasl(SCRAM, user, password));
    }

    private static void signIn(String mechanism, String user, String password) throws Exception {
        try (Admin admin = cluster.kafka().admin(Logins.sasl(mechanism, user, password))) {
            assertThat(admin.describeCluster().nodes().get()).isNotEmpty();
        }
    }
}
