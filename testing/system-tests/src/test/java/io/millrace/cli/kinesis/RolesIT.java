package io.millrace.cli.kinesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.AccessClient;
import io.millrace.client.AclBinding;
import io.millrace.client.IdentityDescription;
import io.millrace.client.NewAccessKey;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestIssuer;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.assertj.core.api.Assertions;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.client.builder.AwsSyncClientBuilder;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.model.AssumeRoleRequest;
import software.amazon.awssdk.services.sts.model.Credentials;
import software.amazon.awssdk.services.sts.model.PolicyDescriptorType;
import software.amazon.awssdk.services.sts.model.Tag;

/** Assumes roles with the AWS SDK. */
class RolesIT {
    private static final String ARN = "arn:aws:iam::000000000000:role/";
    private static final AwsCredentials OPERATOR =
            AwsBasicCredentials.create(TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET);

    @TempDir
    static Path directory;

    private static TestIssuer issuer;
    private static TestCluster cluster;
    private static AccessClient access;

    @BeforeAll
    static void start() throws IOException {
        issuer = new TestIssuer();
        cluster = TestCluster.builder(directory)
                .secured()
                .unlimited()
                .settings(issuer.settings())
                .start();
        access = cluster.client().access();
        cluster.streams().create("orders");
        policy("with-key", "Allow", "sts:AssumeRole");
        policy("with-token", "Allow", "sts:AssumeRoleWithWebIdentity");
        policy("never", "Deny", "sts:*");
        identity("role/writer", "Producer");
        identity("role/boss", "Administrator");
        identity("group/pods:shop", "with-token");
    }

    @AfterAll
    static void stop() {
        cluster.close();
        issuer.close();
    }

    @Test
    void aSessionHasThePermissionsOfItsRoleAndNoOthers() {
        AwsCredentials writer = assume(OPERATOR, "writer");
        put(writer);
        try (KinesisClient kinesis = client(KinesisClient.builder(), writer);
                StsClient sts = client(StsClient.builder(), writer);
                SqsClient sqs = client(SqsClient.builder(), assume(OPERATOR, "boss"))) {
            assertRejected(
                    "AccessDeniedException", "role/writer", () -> kinesis.deleteStream(r -> r.streamName("orders")));
            assertThat(sts.getCallerIdentity().arn()).isEqualTo("arn:aws:sts::000000000000:assumed-role/writer/test");
            assertThat(sqs.listQueues().queueUrls()).isEmpty();
        }
        Await.until("the access log names both", () -> accessLog().contains("\"assumedBy\":\"user/admin\""));
        assertThat(accessLog()).contains("\"AssumeRole\"").doesNotContain(writer.secretAccessKey());
        assertThat(cluster.metrics(0)).contains("AssumeRole");
    }

    @Test
    void nobodyAssumesARoleThatWasNotGranted() {
        assertRejected("AccessDenied", "role/boss", () -> assume(key("backend", "with-key"), "boss"));
        assertRejected(
                "AccessDenied",
                "sts:AssumeRole on",
                () -> assume(key("app", "Producer", "Consumer", "ReadOnly", "with-token"), "writer"));
        assertRejected("AccessDenied", "role/boss", () -> assume(issuer.token("pod", "shop"), "boss"));
        assertRejected("AccessDenied", "role/writer", () -> assume(issuer.token("pod", "other"), "writer"));
        assertRejected("AccessDenied", "permanent access key", () -> assume(assume(OPERATOR, "boss"), "boss"));
        assertRejected("AccessDenied", "no role/missing", () -> assume(OPERATOR, "missing"));
        assertRejected(
                "InvalidSignatureException",
                "signature",
                () -> assume(AwsBasicCredentials.create(TestCluster.OPERATOR, "wrong"), "boss"));
        assertRejected("InvalidIdentityToken", "not a JWT", () -> assume("nonsense", "writer"));
        assertRejected(
                "ExpiredTokenException", "expired", () -> assume(issuer.token("pod", "shop", Instant.EPOCH), "writer"));
    }

    @Test
    void aSessionEndsWithTheGrantTheKeyOrTheRole() {
        identity("role/writer-2", "Producer");
        AwsCredentials key = key("mobile", "with-key");
        List<AwsCredentials> sessions = List.of(
                assume(issuer.token("cart", "shop") + "\n", "writer"),
                assume(key, "writer"),
                assume(OPERATOR, "writer-2"));
        identity("role/writer-2", "Producer", "ReadOnly");
        sessions.forEach(RolesIT::put);

        identity(issuer.identity("cart"), "never");
        cluster.client().admin().deleteAccessKey(key.accessKeyId());
        access.deleteIdentity("role/writer-2");
        identity("role/writer-2", "Administrator");
        sessions.forEach(session -> assertRejected("AccessDeniedException", "role", () -> put(session)));
    }

    @Test
    void withoutATrustPolicyOnlyANamedActionGrantsARole() {
        Map<String, String> actions = Map.of(
                "star",
                "\"Action\": \"*\"",
                "other",
                "\"NotAction\": \"millrace:*\"",
                "named",
                "\"Action\": [\"*\", \"STS:Assume*\"]");
        actions.forEach((name, action) ->
                access.putPolicy(name, document("\"Effect\": \"Allow\", \"Resource\": \"*\", " + action)));

        assertRejected("AccessDenied", "must name the action", () -> assume(key("star", "star"), "writer"));
        assertRejected("AccessDenied", "must name the action", () -> assume(key("other", "other"), "writer"));
        put(assume(key("named", "named"), "writer"));
    }

    @Test
    void aTrustPolicyDecidesWhoMayAssumeItsRole() {
        access.putPolicy("all", document("\"Effect\": \"Allow\", \"Resource\": \"*\", \"Action\": \"*\""));
        AwsCredentials trusted = key("trusted");
        AwsCredentials wildcard = key("wildcard", "all");
        trust(
                "guarded",
                "\"Action\": \"sts:AssumeRole\", \"Principal\": {\"AWS\": \"arn:aws:iam::000000000000:user/trusted\"}");
        // A program that does not know trust policies must not remove one.
        identity("role/guarded", "Producer", "ReadOnly");
        AwsCredentials session = assume(trusted, "guarded");

        put(session);
        assertThat(access.trustPolicies()).containsKey("role/guarded");
        assertRejected("AccessDenied", "role's trust policy", () -> assume(wildcard, "guarded"));
        assertRejected("AccessDenied", "role's trust policy", () -> assume(OPERATOR, "guarded"));
        cluster.client().admin().deleteAccessKey(key("former").accessKeyId());
        trust("former", "\"Action\": \"sts:*\", \"Principal\": {\"AWS\": \"arn:aws:iam::000000000000:user/former\"}");
        assertThatThrownBy(() -> access.deleteIdentity("user/former"))
                .hasMessageContaining("trust policy of role/former");

        trust(
                "guarded",
                "\"Action\": \"sts:AssumeRole\", \"Principal\": {\"AWS\": \"arn:aws:iam::000000000000:root\"}");
        put(assume(wildcard, "guarded"));
        assertRejected("AccessDeniedException", "role/guarded", () -> put(session));
    }

    @Test
    void aTrustPolicyNamesTokensAsInAwsOrByTheirGroups() {
        String name = issuer.identity("").replaceAll("^oidc/|/$", "");
        trust("pod", """
                "Action": "sts:AssumeRoleWithWebIdentity", "Principal": {"Federated": "arn:aws:iam::000000000000:oidc-provider/NAME"},
                "Condition": {"StringLike": {"NAME:sub": "system:serviceaccount:shop:*", "NAME:aud": "millrace"}}""".replace("NAME", name));
        trust("team", "\"Action\": \"sts:*\", \"Principal\": {\"AWS\": \"arn:aws:iam::000000000000:group/pods:team\"}");

        put(assume(issuer.token("system:serviceaccount:shop:cart", "any"), "pod"));
        assertRejected(
                "AccessDenied",
                "trust policy",
                () -> assume(issuer.token("system:serviceaccount:other:cart", "any"), "pod"));
        put(assume(issuer.token("member", "team"), "team"));
        assertRejected("AccessDenied", "role's trust policy", () -> assume(issuer.token("member", "shop"), "team"));
    }

    @Test
    void mistakesInATrustPolicyAreNamed() {
        Map<String, String> mistakes = Map.of(
                "Remove Resource",
                "\"Action\": \"sts:*\", \"Principal\": \"*\", \"Resource\": \"*\"",
                "does not assume a role",
                "\"Action\": \"sts:AsumeRole\", \"Principal\": \"*\"",
                "names a session",
                "\"Action\": \"sts:*\", \"Principal\": {\"AWS\": \"arn:aws:sts::000000000000:assumed-role/a/b\"}",
                "type Service",
                "\"Action\": \"sts:*\", \"Principal\": {\"Service\": \"lambda.amazonaws.com\"}",
                "https://a.example:sub",
                """
                "Action": "sts:*", "Principal": {"Federated": "arn:aws:iam::000000000000:oidc-provider/a.example"},
                "Condition": {"StringEquals": {"https://a.example:sub": "x"}}""",
                "does not name an issuer",
                "\"Action\": \"sts:*\", \"Principal\": {\"Federated\": \"accounts.google.com\"}",
                "sts:externalid",
                "\"Action\": \"sts:*\", \"Principal\": \"*\", \"Condition\": {\"StringEquals\": {\"sts:ExternalId\": \"x\"}}");

        mistakes.forEach((message, statement) ->
                assertThatThrownBy(() -> trust("wrong", statement)).hasMessageContaining(message));
    }

    @Test
    void aDenyOfASessionMatchesIt() {
        String session = "arn:aws:sts::000000000000:assumed-role/watched/test";
        access.putPolicy(
                "not-test",
                document(
                        "\"Effect\": \"Deny\", \"Action\": \"*\", \"Resource\": \"*\", \"Condition\": {\"ArnLike\": {\"aws:PrincipalArn\": \""
                                + session + "\"}}"));
        identity("role/watched", "Producer", "not-test");
        key("after-watched");

        assertRejected("AccessDeniedException", "explicit deny", () -> put(assume(OPERATOR, "watched")));
        try (StsClient sts = client(StsClient.builder(), OPERATOR)) {
            AwsCredentials another =
                    session(sts.assumeRole(r -> r.roleArn(ARN + "watched").roleSessionName("another"))
                            .credentials());
            put(another);

            access.createAcls(List.of(new AclBinding(
                    AclBinding.ResourceType.TOPIC,
                    "orders",
                    AclBinding.PatternType.LITERAL,
                    "User:" + session.replace("/test", "/another"),
                    "*",
                    AclBinding.Operation.ALL,
                    AclBinding.Effect.DENY)));
            key("after-acl");
            assertRejected("AccessDeniedException", "an ACL", () -> put(another));
        }
    }

    @Test
    void unsupportedParametersAreRejectedByName() {
        Map<String, Consumer<AssumeRoleRequest.Builder>> changes = Map.of(
                "Policy",
                r -> r.policy("{}"),
                "PolicyArns",
                r -> r.policyArns(PolicyDescriptorType.builder().arn("any").build()),
                "Tags",
                r -> r.tags(Tag.builder().key("a").value("b").build()),
                "DurationSeconds",
                r -> r.durationSeconds(7200),
                "RoleArn",
                r -> r.roleArn("arn:aws:iam::111111111111:role/writer"));
        try (StsClient sts = client(StsClient.builder(), OPERATOR)) {
            changes.forEach((name, change) -> assertRejected(
                    "ValidationError",
                    name,
                    () -> sts.assumeRole(
                            r -> change.accept(r.roleArn(ARN + "writer").roleSessionName("test")))));
        }
    }

    @Test
    void emptyListsAreAccepted() {
        try (StsClient sts = client(StsClient.builder(), OPERATOR)) {
            put(session(sts.assumeRole(r -> r.roleArn(ARN + "boss")
                            .roleSessionName("test")
                            .policyArns(List.of())
                            .tags(List.of())
                            .transitiveTagKeys(List.of()))
                    .credentials()));
        }
    }

    @Test
    void aPermanentKeyIgnoresAStraySessionToken() {
        put(AwsSessionCredentials.create(TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET, "stray"));
        AwsCredentials nobody = key("nobody");
        String token = assume(OPERATOR, "boss").sessionToken();
        assertRejected(
                "AccessDeniedException",
                "user/nobody",
                () -> put(AwsSessionCredentials.create(nobody.accessKeyId(), nobody.secretAccessKey(), token)));
    }

    private static void assertRejected(String code, String message, ThrowingCallable call) {
        assertThatThrownBy(call)
                .hasMessageContaining(message)
                .isInstanceOfSatisfying(
                        AwsServiceException.class,
                        e -> assertThat(e.awsErrorDetails().errorCode()).isEqualTo(code));
    }

    private static AwsSessionCredentials assume(AwsCredentials owner, String role) {
        try (StsClient sts = client(StsClient.builder(), owner)) {
            return session(sts.assumeRole(
                            r -> r.roleArn(ARN + role).roleSessionName("test").durationSeconds(900))
                    .credentials());
        }
    }

    private static AwsSessionCredentials assume(String token, String role) {
        try (StsClient sts = client(StsClient.builder(), AwsBasicCredentials.create("unused", "unused"))) {
            return session(sts.assumeRoleWithWebIdentity(
                            r -> r.roleArn(ARN + role).roleSessionName("test").webIdentityToken(token))
                    .credentials());
        }
    }

    private static AwsSessionCredentials session(Credentials granted) {
        return AwsSessionCredentials.create(granted.accessKeyId(), granted.secretAccessKey(), granted.sessionToken());
    }

    private static void put(AwsCredentials credentials) {
        try (KinesisClient kinesis = client(KinesisClient.builder(), credentials)) {
            kinesis.putRecord(r -> r.streamName("orders").partitionKey("key").data(SdkBytes.fromUtf8String("value")));
        }
    }

    private static <B extends AwsClientBuilder<B, C> & AwsSyncClientBuilder<B, C>, C> C client(
            B builder, AwsCredentials credentials) {
        return builder.endpointOverride(cluster.gateway(0))
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(credentials))
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .build();
    }

    private static AwsCredentials key(String user, String... policies) {
        NewAccessKey key = cluster.key(user, policies);
        return AwsBasicCredentials.create(key.key().id(), key.secret());
    }

    private static void identity(String name, String... policies) {
        access.putIdentity(new IdentityDescription(name, List.of(policies), List.of()));
    }

    private static void policy(String name, String effect, String action) {
        access.putPolicy(name, """
                {"Version": "2012-10-17", "Statement": {"Effect": "%s", "Action": "%s", "Resource": "%swriter"}}""".formatted(effect, action, ARN));
    }

    /** Returns when the server knows the role. */
    private static void trust(String role, String statement) {
        access.putRole(
                new IdentityDescription("role/" + role, List.of("Producer"), List.of()),
                document("\"Effect\": \"Allow\", " + statement));
        key("after-" + role);
    }

    private static String document(String statement) {
        return "{\"Version\": \"2012-10-17\", \"Statement\": {" + statement + "}}";
    }

    private static String accessLog() {
        return Assertions.contentOf(
                directory.resolve("dev-1/access-log/access.log").toFile());
    }
}
