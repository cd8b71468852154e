package io.millrace.kafkaclients;

import static io.millrace.kafkaclients.AclRequests.any;
import static io.millrace.kafkaclients.AclRequests.creation;
import static io.millrace.kafkaclients.AclRequests.delete;
import static io.millrace.kafkaclients.AclRequests.describe;

import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Manages ACLs and quotas as an administrator, and finds out which requests each set of ACLs allows the
 * user alice. The results leave out the wording of errors and the order of ACLs.
 */
final class AclScript {

    private static final String TOPIC = "acl.topic";
    private static final String GROUP = "acl.group";
    private static final String DOOMED = "acl.doomed";
    private static final Pattern DENIED = Pattern.compile("errorCode=(29|30|31)\\b");

    private final RawClient admin;
    private final RawClient alice;
    private final Map<String, String> results = new LinkedHashMap<>();
    private int doomed;
    private boolean doomedExists;

    private AclScript(RawClient admin, RawClient alice) {
        this.admin = admin;
        this.alice = alice;
    }

    /** Returns each result by the name of its case. */
    static Map<String, String> run(RawClient admin, RawClient alice) {
        AclScript script = new AclScript(admin, alice);
        script.creations();
        script.filters();
        script.scramCredentials();
        script.quotas();
        script.clientQuotas();
        script.enforcement();
        script.lists();
        return script.results;
    }

    private void creations() {
        String valid = "ALLOW User:bob READ TOPIC orders";
        Map<String, AclCreation> cases = new LinkedHashMap<>();
        cases.put("an ACL", creation(valid));
        cases.put("the same again", creation(valid));
        cases.put("a prefix", creation("ALLOW User:bob WRITE TOPIC ord+"));
        cases.put("a wildcard", creation("DENY User:* DELETE TOPIC *"));
        cases.put("a certificate", creation("ALLOW User:CN=shop,OU=it ALL GROUP orders"));
        cases.put("a transactional ID", creation("ALLOW User:bob WRITE TRANSACTIONAL_ID tx-+"));
        cases.put("the cluster", creation("ALLOW User:bob IDEMPOTENT_WRITE CLUSTER kafka-cluster"));
        cases.put("an address", creation("ALLOW User:bob READ TOPIC orders 10.0.0.7"));
        cases.put("another cluster", creation("ALLOW User:bob ALTER CLUSTER other"));
        cases.put("an empty name", creation(valid).setResourceName(""));
        cases.put("a principal without a type", creation(valid).setPrincipal("bob"));
        cases.put("a host name", creation("ALLOW User:odd READ TOPIC odd example.com"));
        cases.put("a delegation token", creation("ALLOW User:odd DESCRIBE DELEGATION_TOKEN odd"));
        cases.put("a Deny of DescribeConfigs", creation("DENY User:odd DESCRIBE_CONFIGS TOPIC odd"));
        var response = admin.call(
                new CreateAclsRequestData().setCreations(List.copyOf(cases.values())), 3, CreateAclsResponseData.class);
        Iterator<CreateAclsResponseData.AclCreationResult> each =
                response.results().iterator();
        cases.keySet()
                .forEach(name -> results.put("create " + name, error(each.next().errorCode())));
        admin.send(delete(any().setPrincipalFilter("User:odd")), 3);
        awaitCount(7);
    }

    private void filters() {
        Map<String, DeleteAclsFilter> cases = new LinkedHashMap<>();
        for (PatternType type :
                List.of(PatternType.ANY, PatternType.LITERAL, PatternType.PREFIXED, PatternType.MATCH)) {
            for (String name : Arrays.asList(null, "orders", "ord", "*", "")) {
                cases.put(
                        type + " " + name,
                        any().setPatternTypeFilter(type.code()).setResourceNameFilter(name));
            }
        }
        cases.put("groups", any().setResourceTypeFilter(ResourceType.GROUP.code()));
        cases.put("delegation tokens", any().setResourceTypeFilter(ResourceType.DELEGATION_TOKEN.code()));
        cases.put("every user", any().setPrincipalFilter("User:*"));
        cases.put("an empty principal", any().setPrincipalFilter(""));
        cases.put("an address", any().setHostFilter("10.0.0.7"));
        cases.put("All", any().setOperation(AclOperation.ALL.code()));
        cases.put("Describe", any().setOperation(AclOperation.DESCRIBE.code()));
        cases.put("Deny", any().setPermissionType(AclPermissionType.DENY.code()));
        cases.forEach((name, filter) ->
                results.put("describe " + name, described(filter, 3).toString()));
        results.put("describe v1", described(any(), 1).toString());
        results.put("delete nothing", deleted(any().setResourceNameFilter("")));
        results.put("delete by overlapping filters", deleted(cases.get("MATCH orders"), cases.get("groups")));
        results.put("delete the rest", deleted(any()));
        awaitCount(0);
    }

    private void scramCredentials() {
        var all = admin.call(
                new DescribeUserScramCredentialsRequestData().setUsers(null),
                0,
                DescribeUserScramCredentialsResponseData.class);
        results.put("describe all SCRAM credentials", error(all.errorCode()) + " " + all.results());
        var one = admin.call(
                new DescribeUserScramCredentialsRequestData().setUsers(List.of(new UserName().setName("bob"))),
                0,
                DescribeUserScramCredentialsResponseData.class);
        results.put(
                "describe a missing SCRAM credential",
                error(one.results().get(0).errorCode()));
        byte mechanism = ScramMechanism.SCRAM_SHA_512.type();
        var change = new AlterUserScramCredentialsRequestData()
                .setDeletions(
                        List.of(new ScramCredentialDeletion().setName("missing").setMechanism(mechanism)))
                .setUpsertions(List.of(new ScramCredentialUpsertion()
                        .setName("new")
                        .setMechanism(mechanism)
                        .setIterations(4096)
                        .setSalt(new byte[16])
                        .setSaltedPassword(new byte[64])));
        admin.call(change, 0, AlterUserScramCredentialsResponseData.class).results().stream()
                .sorted(Comparator.comparing(result -> result.user()))
                .forEach(result ->
                        results.put("alter a " + result.user() + " SCRAM credential", error(result.errorCode())));
    }

    private void quotas() {
        String write = "producer_byte_rate";
        String read = "consumer_byte_rate";
        alterQuota("a rate", QuotaRequests.alter("user", "bob", write, 1000.0));
        alterQuota("a second rate", QuotaRequests.alter("user", "bob", read, 2000.0));
        alterQuota(
                "only to validate",
                QuotaRequests.alter("user", "carol", read, 5.0).setValidateOnly(true));
        alterQuota("zero", QuotaRequests.alter("user", "bob", write, 0.0));
        alterQuota("a fraction", QuotaRequests.alter("user", "bob", write, 1.5));
        alterQuota("an unknown key", QuotaRequests.alter("user", "bob", "speed", 1.0));
        alterQuota("an empty name", QuotaRequests.alter("user", "", write, 1.0));
        alterQuota("by removing an unset key", QuotaRequests.alter("user", "bob", "request_percentage", null));
        alterQuota(
                "request time",
                QuotaRequests.alter("user", "bob", "request_percentage", 50.0).setValidateOnly(true));
        alterQuota(
                "a client ID",
                QuotaRequests.alter("client-id", "app", write, 1.0).setValidateOnly(true));
        alterQuota("a certificate", QuotaRequests.alter("user", "CN=shop", write, 3000.0));
        alterQuota("the default", QuotaRequests.alter("user", null, read, 1e12));
        Await.until(
                "the default is set",
                () -> quotas(QuotaRequests.describe("user", 1, null)).contains(read));
        results.put("describe all quotas", quotas(new DescribeClientQuotasRequestData()));
        results.put("describe no quotas", quotas(new DescribeClientQuotasRequestData().setStrict(true)));
        results.put(
                "describe a user's quota",
                quotas(QuotaRequests.describe("user", 0, "bob").setStrict(true)));
        results.put("describe a missing quota", quotas(QuotaRequests.describe("user", 0, "carol")));
        results.put("describe the default quota", quotas(QuotaRequests.describe("user", 1, null)));
        results.put("describe the quotas of users", quotas(QuotaRequests.describe("user", 2, null)));
        results.put("describe the quotas of clients", quotas(QuotaRequests.describe("client-id", 2, null)));
        results.put("describe quotas without a name", quotas(QuotaRequests.describe("user", 0, null)));
        results.put("describe quotas of an unknown type", quotas(QuotaRequests.describe("team", 2, null)));
        alterQuota("by removing one rate", QuotaRequests.alter("user", "bob", write, null));
        alterQuota("by removing the last rate", QuotaRequests.alter("user", null, read, null));
        Await.until(
                "the default is gone",
                () -> !quotas(QuotaRequests.describe("user", 1, null)).contains(read));
        results.put("describe the remaining quotas", quotas(new DescribeClientQuotasRequestData()));
    }

    private void clientQuotas() {
        String write = "producer_byte_rate";
        alterQuota("an empty client ID", QuotaRequests.alter("client-id", "", write, 1e9));
        alterQuota("an unknown type", QuotaRequests.alter("team", "a", write, 1e9));
        alterQuota("of a client ID", QuotaRequests.alter("client-id", "app", write, 1e9));
        alterQuota("of the default client ID", QuotaRequests.alter("client-id", null, write, 2e9));
        alterQuota("of a user and a client ID", QuotaRequests.alterBoth("bob", "app", write, 3e9));
        alterQuota("of a user and the default client ID", QuotaRequests.alterBoth("bob", null, write, 4e9));
        alterQuota("of the default user and a client ID", QuotaRequests.alterBoth(null, "a b/ü", write, 5e9));
        alterQuota("of both defaults", QuotaRequests.alterBoth(null, null, write, 6e9));
        Await.until(
                "both defaults are set",
                () -> quotas(QuotaRequests.describe("user", 1, null)).contains("6.0E9"));
        for (boolean strict : List.of(false, true)) {
            String prefix = "describe " + (strict ? "strictly " : "") + "the quotas of ";
            for (int match = 0; match <= 2; match++) {
                String kind = List.of("one", "the default", "any").get(match);
                var user = QuotaRequests.describe("user", match, match == 0 ? "bob" : null)
                        .setStrict(strict);
                var client = QuotaRequests.describe("client-id", match, match == 0 ? "app" : null)
                        .setStrict(strict);
                results.put(prefix + kind + " user", quotas(user));
                results.put(prefix + kind + " client ID", quotas(client));
                results.put(
                        prefix + kind + " user and client ID",
                        quotas(QuotaRequests.both(user, client).setStrict(strict)));
            }
        }
        results.put(
                "describe the quotas of an address and a user",
                quotas(QuotaRequests.both(
                        QuotaRequests.describe("ip", 2, null), QuotaRequests.describe("user", 2, null))));
        alterQuota("by removing that of a client ID", QuotaRequests.alter("client-id", "app", write, null));
        Await.until(
                "it is gone",
                () -> !quotas(new DescribeClientQuotasRequestData()).contains("1.0E9"));
        results.put("describe the quotas of all entities", quotas(new DescribeClientQuotasRequestData()));
    }

    private static String name(DescribeClientQuotasResponseData.EntryData quota) {
        return quota.entity().stream()
                .sorted(Comparator.comparing(part -> !part.entityType().equals("user")))
                .map(part -> (part.entityType().equals("user") ? "" : part.entityType() + ":") + part.entityName())
                .collect(Collectors.joining("+"));
    }

    private void alterQuota(String name, AlterClientQuotasRequestData request) {
        var response = admin.call(request, 1, AlterClientQuotasResponseData.class);
        results.put("alter a quota, " + name, error(response.entries().get(0).errorCode()));
    }

    private String quotas(DescribeClientQuotasRequestData request) {
        var response = admin.call(request, 1, DescribeClientQuotasResponseData.class);
        return response.errorCode() != 0
                ? error(response.errorCode())
                : response.entries().stream()
                        .flatMap(entry -> entry.values().stream()
                                .map(value -> name(entry) + " " + value.key() + "=" + value.value()))
                        .sorted()
                        .toList()
                        .toString();
    }

    private void enforcement() {
        createTopic(TOPIC);
        allowedWith();
        for (String operation :
                "READ WRITE CREATE DELETE ALTER DESCRIBE DESCRIBE_CONFIGS ALTER_CONFIGS ALL".split(" ")) {
            allowedWith("ALLOW User:alice " + operation + " TOPIC acl.+");
            if (!operation.equals("DESCRIBE_CONFIGS")) {
                allowedWith("ALLOW User:alice ALL TOPIC *", "DENY User:alice " + operation + " TOPIC acl.+");
            }
        }
        for (String operation : "READ DELETE DESCRIBE ALL".split(" ")) {
            allowedWith("ALLOW User:alice READ TOPIC acl.+", "ALLOW User:alice " + operation + " GROUP " + GROUP);
            allowedWith(
                    "ALLOW User:alice READ TOPIC acl.+",
                    "ALLOW User:* ALL GROUP *",
                    "DENY User:alice " + operation + " GROUP acl.+");
        }
        for (String operation : "CREATE ALTER DESCRIBE IDEMPOTENT_WRITE".split(" ")) {
            allowedWith("ALLOW User:alice " + operation + " CLUSTER kafka-cluster");
        }
        allowedWith("ALLOW User:alice ALL CLUSTER kafka-cluster", "DENY User:alice ALTER CLUSTER kafka-cluster");
        allowedWith("ALLOW User:alice CREATE CLUSTER kafka-cluster", "DENY User:alice CREATE TOPIC acl.+");
        allowedWith("ALLOW User:alice DESCRIBE TOPIC acl.+", "ALLOW User:alice READ GROUP " + GROUP);
        allowedWith("ALLOW User:alice WRITE TOPIC acl.");
        allowedWith("ALLOW User:alice WRITE TOPIC acl.*");
        allowedWith("ALLOW User:Alice WRITE TOPIC *");
        allowedWith("ALLOW User:alice WRITE TOPIC * 127.0.0.1");
        allowedWith("ALLOW User:alice WRITE TOPIC * 10.0.0.7");
        allowedWith("ALLOW User:alice WRITE TOPIC *", "DENY User:* WRITE TOPIC " + TOPIC + " 127.0.0.1");
    }

    private void lists() {
        admin.send(new FindCoordinatorRequestData().setKey("any"), 3);
        admin.send(new FindCoordinatorRequestData().setKeyType((byte) 1).setKey("any"), 3);
        for (String name : List.of("team-a", "team-secret", "other")) {
            for (ApiMessage request :
                    List.<ApiMessage>of(Requests.initProducerId(name), Requests.commit(name, TOPIC, 0, 0, ""))) {
                Await.until(
                        name + " exists",
                        () -> admin.send(request, 4).orElseThrow().toString().contains("errorCode=0"));
            }
        }
        list("without ACLs");
        admin.send(
                AclRequests.create(
                        "ALLOW User:alice ALL GROUP team-+",
                        "ALLOW User:alice ALL TRANSACTIONAL_ID team-+",
                        "DENY User:alice ALL GROUP team-secret",
                        "DENY User:alice ALL TRANSACTIONAL_ID team-secret"),
                3);
        awaitCount(4);
        list("with a prefix and a Deny");
    }

    private void list(String when) {
        results.put(
                "list groups " + when,
                ResponseText.of(alice.send(new ListGroupsRequestData(), 4).orElseThrow()));
        results.put(
                "list transactions " + when,
                ResponseText.of(alice.send(new ListTransactionsRequestData(), 1).orElseThrow()));
    }

    private void allowedWith(String... acls) {
        if (!doomedExists) {
            createTopic(DOOMED + ++doomed);
        }
        admin.send(AclRequests.create(acls), 3);
        awaitCount(acls.length);
        List<String> allowed = new ArrayList<>();
        probe(allowed, Requests.metadata(false, TOPIC), 12);
        probe(allowed, Requests.produce(TOPIC, 0, Requests.batch(Requests.record(1, "k", "v"))), 9);
        probe(allowed, Requests.fetch(TOPIC, 0, 0), 12);
        probe(allowed, Requests.listOffsets(TOPIC, 0, -1), 7);
        probe(allowed, Requests.createTopic("acl.new", 1, 1).setValidateOnly(true), 7);
        probe(allowed, Requests.createPartitions(TOPIC, 2).setValidateOnly(true), 3);
        probe(allowed, Requests.describeConfigs(TOPIC, "retention.ms"), 4);
        probe(allowed, Requests.alterConfig(TOPIC, 0, "retention.ms", "-1"), 1);
        probe(allowed, Requests.deleteRecords(TOPIC, 0, 0), 2);
        doomedExists = !probe(allowed, Requests.deleteTopic(DOOMED + doomed), 5);
        probe(allowed, Requests.heartbeat(GROUP, "unknown", 1), 4);
        probe(allowed, Requests.commit(GROUP, TOPIC, 0, 0, ""), 8);
        probe(allowed, Requests.committed(GROUP, TOPIC), 7);
        probe(allowed, Requests.deleteOffset(GROUP, TOPIC), 0);
        probe(allowed, new DeleteGroupsRequestData().setGroupsNames(List.of(GROUP)), 2);
        probe(allowed, describe(any()), 3);
        probe(allowed, delete(any().setPrincipalFilter("User:nobody")), 3);
        results.put(List.of(acls).toString().replace(" User:alice", ""), String.join(" ", allowed));
        admin.send(delete(any()), 3);
        awaitCount(0);
    }

    private boolean probe(List<String> allowed, ApiMessage request, int version) {
        boolean served = !DENIED.matcher(
                        alice.send(request, version).orElseThrow().toString())
                .find();
        if (served) {
            allowed.add(ApiKeys.forId(request.apiKey()).name);
        }
        return served;
    }

    private void createTopic(String name) {
        admin.send(Requests.createTopic(name, 1, 1), 7);
        Await.until(
                "topic " + name + " has a leader",
                () -> admin
                        .call(Requests.metadata(false, name), 12, MetadataResponseData.class)
                        .topics()
                        .find(name)
                        .partitions()
                        .stream()
                        .anyMatch(partition -> partition.leaderId() > 0));
    }

    /** Kafka's brokers learn of ACLs a moment after the controller has responded. */
    private void awaitCount(int count) {
        Await.until(
                "there are " + count + " ACLs",
                Duration.ofSeconds(10),
                () -> described(any(), 3).size() == count,
                () -> described(any(), 3) + " after " + results);
    }

    private List<String> described(DeleteAclsFilter filter, int version) {
        var response = admin.call(describe(filter), version, DescribeAclsResponseData.class);
        return response.errorCode() == 0
                ? lines(DescribeAclsResponse.aclBindings(response.resources()).stream())
                : List.of(error(response.errorCode()));
    }

    private String deleted(DeleteAclsFilter... filters) {
        return admin.call(delete(filters), 3, DeleteAclsResponseData.class).filterResults().stream()
                .map(result -> error(result.errorCode()) + " "
                        + lines(result.matchingAcls().stream().map(DeleteAclsResponse::aclBinding)))
                .collect(Collectors.joining(", "));
    }

    private static List<String> lines(Stream<AclBinding> acls) {
        return acls.map(acl -> acl.entry().permissionType() + " " + acl.entry().principal() + " "
                        + acl.entry().operation() + " " + acl.pattern().resourceType() + " "
                        + acl.pattern().name()
                        + (acl.pattern().patternType() == PatternType.PREFIXED ? "+ " : " ")
                        + acl.entry().host())
                .sorted()
                .toList();
    }

    private static String error(short code) {
        return Errors.forCode(code).name();
    }
}
