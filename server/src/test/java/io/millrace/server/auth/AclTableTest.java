package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.millrace.access.acl.AclValidation;
import io.millrace.common.auth.Callers;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.proto.api.v1.Acl;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.CheckpointRequest;
import io.millrace.proto.api.v1.CreateAclsRequest;
import io.millrace.proto.api.v1.EndTransactionRequest;
import io.millrace.proto.api.v1.ListGroupsRequest;
import io.millrace.proto.api.v1.ListShardsRequest;
import io.millrace.proto.api.v1.PutPolicyRequest;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.proto.api.v1.TagStreamRequest;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ResourcePolicyRule;
import io.millrace.testkit.SimulatedEnvironment;
import io.prometheus.client.CollectorRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who may make which call under ACLs, alone and together with policies. */
class AclTableTest {

    private static final Map<String, Caller> CALLERS = Map.of(
            "alice",
            caller("user/alice").setAccessKeyId("KEY").build(),
            "admin",
            caller(Callers.ADMIN).build(),
            "certificate",
            caller("certificate/shop").setCertificateSubject("OU=it,CN=shop").build(),
            "exact",
            caller("certificate/shop")
                    .setCertificateSubject("OU=it,CN=shop")
                    .setExactSubject(true)
                    .build(),
            "workload",
            caller("certificate/spiffe://example.com/shop")
                    .setCertificateSubject("OU=it,CN=shop")
                    .build(),
            "token",
            caller("oidc/login.example.com/alice").addGroups("shops/berlin").build(),
            "anonymous",
            caller("anonymous").build(),
            "server",
            caller(Callers.SERVER).build());

    private record Call(String name, String method, Message.Builder request) {}

    private static final List<Call> CALLS = List.of(
            new Call(
                    "describe",
                    "AdminService/ListShards",
                    ListShardsRequest.newBuilder().setStreamName("orders")),
            new Call(
                    "put",
                    "StreamService/PutRecord",
                    PutRecordRequest.newBuilder().setStreamName("orders")),
            new Call(
                    "subscribe",
                    "StreamService/Subscribe",
                    SubscribeRequest.newBuilder().setStreamName("orders").setConsumerName("c")),
            new Call(
                    "tag",
                    "AdminService/TagStream",
                    TagStreamRequest.newBuilder().setStreamName("orders")),
            new Call(
                    "checkpoint",
                    "GroupService/Checkpoint",
                    CheckpointRequest.newBuilder().setGroupName("a/b:c")),
            new Call("groups", "GroupService/ListGroups", ListGroupsRequest.newBuilder()),
            new Call("acls", "AccessService/CreateAcls", CreateAclsRequest.newBuilder()),
            new Call("policy", "AccessService/PutPolicy", PutPolicyRequest.newBuilder()));

    /** The policy, if any, is that of alice, who is in the group staff. A final + in a name marks a prefix. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            alice       |               | ALLOW User:bob ALL TOPIC *                      |
            alice       |               | ALLOW User:alice WRITE TOPIC orders             | describe put
            alice       |               | ALLOW User:alice READ TOPIC ord+                | describe subscribe
            alice       |               | ALLOW User:alice READ TOPIC ord?rs              |
            alice       |               | ALLOW User:alice ALL TOPIC *                    | describe put subscribe
            alice       |               | ALLOW User:alice ALL TRANSACTIONAL_ID *         |
            alice       |               | ALLOW User:alice READ GROUP a/b:c               | checkpoint
            alice       |               | ALLOW User:alice READ GROUP a                   |
            alice       |               | ALLOW User:alice ALL GROUP *+                   |
            alice       |               | ALLOW User:alice DESCRIBE GROUP *               | groups
            alice       |               | ALLOW User:alice ALL CLUSTER kafka-cluster      | groups acls
            alice       |               | ALLOW Group:staff WRITE TOPIC *                 | describe put
            alice       |               | ALLOW User:KEY WRITE TOPIC *                    | describe put
            alice       |               | ALLOW User:alice WRITE TOPIC * 10.0.0.0/8       | describe put
            alice       |               | ALLOW User:alice WRITE TOPIC * 10.0.0.8         |
            alice       |               | ALLOW User:* ALL TOPIC *; DENY Group:staff READ TOPIC o+ | describe put
            alice       | NoPuts        | ALLOW User:alice ALL TOPIC *                    | describe subscribe
            alice       | Producer      | DENY User:alice WRITE TOPIC orders              | describe
            alice       | Producer      | DENY User:KEY WRITE TOPIC orders                | describe
            alice       | Producer      | DENY User:alice WRITE TOPIC orders 10.0.0.8     | describe put
            alice       | Administrator | DENY User:alice ALL TOPIC orders                | checkpoint groups acls policy
            alice       | Administrator | DENY User:* ALL CLUSTER kafka-cluster           | describe put subscribe tag checkpoint policy
            admin       |               | DENY User:* ALL CLUSTER kafka-cluster; DENY User:* ALL TOPIC * | checkpoint acls policy
            certificate |               | ALLOW User:OU=it,CN=shop WRITE TOPIC *          | describe put
            certificate |               | ALLOW User:OU=hr,CN=shop WRITE TOPIC *          |
            certificate |               | ALLOW User:OU=IT,CN=shop WRITE TOPIC *          |
            certificate |               | ALLOW User:TEAM=it,CN=shop WRITE TOPIC *        |
            certificate |               | ALLOW User:CN=shop WRITE TOPIC *                | describe put
            exact       |               | ALLOW User:CN=shop WRITE TOPIC *                |
            exact       |               | ALLOW User:OU=it,CN=shop WRITE TOPIC *          | describe put
            workload    |               | ALLOW User:* WRITE TOPIC *; DENY User:OU=it,CN=shop WRITE TOPIC * | describe
            certificate |               | ALLOW User:shop WRITE TOPIC *                   |
            workload    |               | ALLOW User:spiffe://example.com/shop WRITE TOPIC * | describe put
            token       |               | ALLOW User:alice WRITE TOPIC *                  |
            token       |               | ALLOW User:oidc/login.example.com/alice WRITE TOPIC * | describe put
            token       |               | ALLOW Group:/shops/berlin WRITE TOPIC *         | describe put
            anonymous   |               | DENY User:ANONYMOUS ALL TOPIC orders            | checkpoint groups acls policy
            anonymous   |               | DENY User:* WRITE TOPIC *                       | describe subscribe tag checkpoint groups acls policy
            server      |               | DENY User:* ALL TOPIC *                         | describe put subscribe tag checkpoint groups acls policy
            """)
    void theCallerMayMakeExactlyTheseCalls(String caller, String policy, String acls, String expected) {
        try (CallerAuthorization authorization = authorization(policy, acls)) {
            assertThat(allowed(authorization, CALLERS.get(caller))).isEqualTo(expected == null ? "" : expected);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # principal                 | certificate                 | rules   | allows | denies
            CN=app,title=Dev            | CN=app,2.5.4.12=#0c03446576 | DEFAULT | true   | true
            CN=app,T=Dev                | CN=app,2.5.4.12=#0c03446576 | DEFAULT | true   | true
            CN=app,2.5.4.12=#0c03446576 | CN=app,2.5.4.12=#0c03446576 | DEFAULT | true   | true
            CN=app,GN=Jö                | CN=app,2.5.4.42=#0c034ac3b6 | DEFAULT | true   | true
            CN=app,title=Ops            | CN=app,2.5.4.12=#0c03446576 | ''      | false  | false
            CN=app,houseIdentifier=1    | CN=app,2.5.4.51=#0c0131     | DEFAULT | false  | true
            OU=Test,CN=app              | CN=app,OU=test              | ''      | false  | true
            CN=app,OU=test              | CN=app,OU=test,O=shop       | ''      | false  | true
            CN=app,OU=test              | CN=app,OU=test,O=shop       | DEFAULT | false  | false
            CN=app,OU=test              | CN=app,OU=prod              | ''      | false  | false
            """)
    void aDenyIsNotLostToTheSpellingOfASubject(
            String principal, String subject, String rules, boolean allows, boolean denies) throws Exception {
        Caller holder = CertificateNameTest.holder(subject, rules);
        String acl = " User:" + principal + " WRITE TOPIC *";
        try (CallerAuthorization allow = authorization(null, "ALLOW" + acl);
                CallerAuthorization deny = authorization(null, "ALLOW User:* WRITE TOPIC *; DENY" + acl)) {
            assertThat(allowed(allow, holder)).isEqualTo(allows ? "describe put" : "");
            assertThat(allowed(deny, holder)).isEqualTo(denies ? "describe" : "describe put");
        }
    }

    @Test
    void aCachedDecisionIsNotReusedForAnotherAddressOrKey() {
        Caller alice = CALLERS.get("alice");
        try (CallerAuthorization authorization =
                authorization("Producer", "DENY User:alice WRITE TOPIC * 10.0.0.8; ALLOW User:KEY READ GROUP *")) {
            assertThat(allowed(authorization, alice)).isEqualTo("describe put checkpoint groups");
            assertThat(allowed(
                            authorization,
                            alice.toBuilder().setSourceIp("10.0.0.8").build()))
                    .isEqualTo("describe checkpoint groups");
            assertThat(allowed(
                            authorization,
                            alice.toBuilder().setAccessKeyId("OTHER").build()))
                    .isEqualTo("describe put");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "WRITE TRANSACTIONAL_ID pay+, true",
        "DESCRIBE TRANSACTIONAL_ID *, false",
        "WRITE TRANSACTIONAL_ID pay, false"
    })
    void aTransactionalIdNeedsWrite(String acl, boolean allowed) {
        EndTransactionRequest.Builder end = EndTransactionRequest.newBuilder();
        end.getProducerBuilder().setTransactionalId("pay/a:1");
        try (CallerAuthorization authorization = authorization(null, "ALLOW User:alice " + acl)) {
            assertThat(authorization.allows(
                            CALLERS.get("alice"), "millrace.api.v1.TransactionService/EndTransaction", end.build()))
                    .isEqualTo(allowed);
        }
    }

    /** Such a caller is not taken for anonymous, and can sign in to the console. */
    @Test
    void aCertificateWithOnlyAnAclIsKnown() {
        try (CallerAuthorization authorization = authorization(null, "ALLOW User:CN=shop READ TOPIC *")) {
            assertThat(authorization.knows("certificate/shop")).isTrue();
            assertThat(authorization.knows("certificate/other")).isFalse();
        }
    }

    private static String allowed(CallerAuthorization authorization, Caller caller) {
        return CALLS.stream()
                .filter(call -> authorization.allows(
                        caller,
                        "millrace.api.v1." + call.method(),
                        call.request().build()))
                .map(Call::name)
                .collect(Collectors.joining(" "));
    }

    private static CallerAuthorization authorization(String policy, String acls) {
        List<MetadataRecord> records = new ArrayList<>();
        records.add(MetadataRecords.policy("NoPuts", """
                {"Version": "2012-10-17", "Statement": {"Effect": "Deny", "Action": "kinesis:Put*", "Resource": "*"}}"""));
        records.add(MetadataRecords.identity(IdentityState.newBuilder()
                .setName("user/alice")
                .addGroups("staff")
                .addAllPolicies(Stream.ofNullable(policy).toList())
                .build()));
        Stream.of(acls.split("; ")).forEach(line -> records.add(MetadataRecords.acl(AclValidation.check(acl(line)))));
        MetadataImage cluster = GuardedPort.cluster(FeatureLevels.KNOWN);
        MetadataImage image = MetadataDelta.next(cluster, cluster.version() + 1, records);
        return new CallerAuthorization(
                ConfigLoader.of(Map.of()).gateway(),
                () -> image,
                () -> ResourcePolicyRule.REPORT,
                new SimulatedEnvironment(1),
                new CollectorRegistry());
    }

    private static Acl acl(String line) {
        String[] words = line.split(" ");
        return Acl.newBuilder()
                .setEffect(Acl.Effect.valueOf(words[0]))
                .setPrincipal(words[1])
                .setOperation(Acl.Operation.valueOf(words[2]))
                .setResourceType(Acl.ResourceType.valueOf(words[3]))
                .setResourceName(words[4].replace("+", ""))
                .setPatternType(words[4].endsWith("+") ? Acl.PatternType.PREFIXED : Acl.PatternType.LITERAL)
                .setHost(words.length > 5 ? words[5] : "*")
                .build();
    }

    private static Caller.Builder caller(String principal) {
        return Caller.newBuilder().setPrincipal(principal).setSourceIp("10.0.0.7");
    }
}
