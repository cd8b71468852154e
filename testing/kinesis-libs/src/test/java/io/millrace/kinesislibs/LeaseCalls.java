package io.millrace.kinesislibs;

import io.millrace.testkit.Await;
import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeAction;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.AttributeValueUpdate;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.ComparisonOperator;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.ExpectedAttributeValue;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.ProjectionType;
import software.amazon.awssdk.services.dynamodb.model.ReturnValue;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;

/**
 * The calls of the KCL's life with its leases, each with the conditions that it puts, against any server that speaks DynamoDB's protocol. What
 * is answered is written down, so that two servers can be compared.
 */
final class LeaseCalls implements AutoCloseable {

    private static final String TABLE = "application";
    private static final String KEY = "leaseKey";
    private static final String INDEX = "LeaseOwnerToLeaseKeyIndex";

    private final DynamoDbClient dynamo;
    private final List<String> answers = new ArrayList<>();

    LeaseCalls(String url) {
        dynamo = DynamoDbClient.builder()
                .endpointOverride(URI.create(url))
                .region(Region.US_EAST_1)
                .credentialsProvider(Libraries.credentials())
                .httpClient(UrlConnectionHttpClient.create())
                .build();
    }

    /** One line for each call: its name, and what came of it. */
    List<String> run() {
        tables();
        leases();
        lock();
        workerMetrics();
        reads();
        otherReaders();
        note(
                "delete the table",
                () -> dynamo.deleteTable(r -> r.tableName(TABLE))
                        .tableDescription()
                        .tableName());
        return answers;
    }

    /** Returns what Terraform learns about the backups of a table, before and after it is created. */
    List<String> backups() {
        Supplier<Object> status = () -> dynamo.describeContinuousBackups(r -> r.tableName(TABLE))
                .continuousBackupsDescription()
                .pointInTimeRecoveryDescription()
                .pointInTimeRecoveryStatus();
        note("before", status);
        create();
        note("after", status);
        dynamo.deleteTable(r -> r.tableName(TABLE));
        return answers;
    }

    private void note(String call, Supplier<Object> answer) {
        String text;
        try {
            text = String.valueOf(answer.get());
        } catch (ConditionalCheckFailedException lost) {
            text = "lost to " + sorted(lost.item());
        } catch (DynamoDbException refused) {
            text = refused.awsErrorDetails().errorCode();
        }
        answers.add(call + ": " + text);
    }

    private static Object sorted(Map<String, AttributeValue> item) {
        Map<String, String> texts = new TreeMap<>();
        item.forEach((name, value) -> texts.put(name, text(value)));
        return texts;
    }

    private static String text(AttributeValue value) {
        return value.hasSs() ? "SS" + value.ss().stream().sorted().toList() : value.toString();
    }

    private static AttributeValue text(String value) {
        return AttributeValue.fromS(value);
    }

    private static AttributeValue number(long value) {
        return AttributeValue.fromN(String.valueOf(value));
    }

    // ---- tables ----

    private void tables() {
        note("describe no table", () -> dynamo.describeTable(r -> r.tableName(TABLE)));
        note("make the table", this::create);
        note("make it again", this::create);
        note("describe it", () -> {
            var table = dynamo.describeTable(r -> r.tableName(TABLE)).table();
            return table.tableStatusAsString()
                    + table.keySchema()
                    + table.itemCount()
                    + table.billingModeSummary().billingModeAsString()
                    + table.globalSecondaryIndexes().stream()
                            .map(index -> index.indexName()
                                    + index.indexStatusAsString()
                                    + index.keySchema()
                                    + index.projection())
                            .toList();
        });
        note(
                "list its tags",
                () -> dynamo.listTagsOfResource(r -> r.resourceArn(dynamo.describeTable(d -> d.tableName(TABLE))
                                .table()
                                .tableArn()))
                        .tags());
        note("find it among all tables", () -> dynamo.listTables().tableNames().contains(TABLE));
    }

    private Object create() {
        return dynamo.createTable(table -> table.tableName(TABLE)
                        .billingMode(BillingMode.PAY_PER_REQUEST)
                        .attributeDefinitions(definition(KEY), definition("leaseOwner"))
                        .keySchema(key(KEY, KeyType.HASH))
                        .globalSecondaryIndexes(index -> index.indexName(INDEX)
                                .keySchema(key("leaseOwner", KeyType.HASH), key(KEY, KeyType.RANGE))
                                .projection(projection -> projection.projectionType(ProjectionType.KEYS_ONLY))))
                .tableDescription()
                .tableName();
    }

    private static AttributeDefinition definition(String name) {
        return AttributeDefinition.builder()
                .attributeName(name)
                .attributeType(ScalarAttributeType.S)
                .build();
    }

    private static KeySchemaElement key(String name, KeyType type) {
        return KeySchemaElement.builder().attributeName(name).keyType(type).build();
    }

    // ---- leases, in the old words ----

    private void leases() {
        note("make a lease", () -> make("shard-1"));
        note("make it again", () -> make("shard-1"));
        note("make another", () -> make("shard-2"));
        Map<String, ExpectedAttributeValue> free =
                Map.of(KEY, value(text("shard-1")), "leaseOwner", absent(), "checkpointOwner", absent());
        note("take it", () -> take("ann", free));
        note("take it when it is taken", () -> take("bob", free));
        note("renew it", () -> renew(1, 2));
        note("renew it too late", () -> renew(1, 2));
        note(
                "checkpoint",
                () -> update(
                        Map.of("leaseCounter", value(number(2))),
                        Map.of(
                                "checkpoint", put(text("12345")),
                                "leaseCounter", put(number(3)),
                                "childShardIds", put(AttributeValue.fromSs(List.of("shard-3", "shard-4"))),
                                "pendingCheckpoint", remove())));
        note("checkpoint as the KCL 1 does", () -> unless("checkpoint", "SHARD_END"));
        note("checkpoint what has ended", () -> unless("checkpoint", "12345"));
        note("checkpoint without one", () -> unless("nothing", "SHARD_END"));
        note(
                "hand it over",
                () -> update(
                        Map.of(
                                KEY,
                                value(text("shard-1")),
                                "leaseOwner",
                                value(text("ann")),
                                "checkpointOwner",
                                absent()),
                        Map.of("leaseOwner", put(text("bob")), "checkpointOwner", put(text("ann")))));
        note(
                "end the hand-over",
                () -> update(
                        Map.of("checkpointOwner", value(text("ann"))),
                        Map.of("checkpointOwner", remove(), "leaseCounter", add(1))));
    }

    private Object make(String lease) {
        return dynamo.putItem(r -> r.tableName(TABLE)
                        .item(Map.of(
                                KEY,
                                text(lease),
                                "leaseCounter",
                                number(0),
                                "checkpoint",
                                text("TRIM_HORIZON"),
                                "entityType",
                                text("LEASE")))
                        .expected(Map.of(KEY, absent())))
                .hasAttributes();
    }

    private Object take(String worker, Map<String, ExpectedAttributeValue> expected) {
        return update(
                expected,
                Map.of(
                        "leaseOwner", put(text(worker)),
                        "checkpointOwner", remove(),
                        "leaseCounter", add(1),
                        "ownerSwitchesSinceCheckpoint", add(1)));
    }

    private Object unless(String attribute, String value) {
        ExpectedAttributeValue other = ExpectedAttributeValue.builder()
                .comparisonOperator(ComparisonOperator.NE)
                .value(text(value))
                .build();
        return update(Map.of(attribute, other), Map.of("checkpointSubSequenceNumber", put(number(0))));
    }

    private Object renew(long seen, long next) {
        return update(
                Map.of("leaseCounter", value(number(seen)), "checkpointOwner", absent()),
                Map.of("leaseCounter", put(number(next)), "throughputKBps", put(AttributeValue.fromN("0.25"))));
    }

    private Object update(Map<String, ExpectedAttributeValue> expected, Map<String, AttributeValueUpdate> updates) {
        return sorted(dynamo.updateItem(r -> r.tableName(TABLE)
                        .key(Map.of(KEY, text("shard-1")))
                        .expected(expected)
                        .attributeUpdates(updates)
                        .returnValues(ReturnValue.ALL_NEW))
                .attributes());
    }

    private static ExpectedAttributeValue value(AttributeValue value) {
        return ExpectedAttributeValue.builder().value(value).build();
    }

    private static ExpectedAttributeValue absent() {
        return ExpectedAttributeValue.builder().exists(false).build();
    }

    private static AttributeValueUpdate put(AttributeValue value) {
        return AttributeValueUpdate.builder()
                .value(value)
                .action(AttributeAction.PUT)
                .build();
    }

    private static AttributeValueUpdate add(long value) {
        return AttributeValueUpdate.builder()
                .value(number(value))
                .action(AttributeAction.ADD)
                .build();
    }

    private static AttributeValueUpdate remove() {
        return AttributeValueUpdate.builder().action(AttributeAction.DELETE).build();
    }

    // ---- the leader's lock, in expressions ----

    private void lock() {
        note("lock", () -> lock("1", "attribute_not_exists(#pk)", Map.of()));
        note("lock it again", () -> lock("2", "attribute_not_exists(#pk)", Map.of()));
        note(
                "take over a lock that has not moved",
                () -> lock("2", "attribute_exists(#pk) AND #rvn = :rvn", Map.of(":rvn", text("1"))));
        note("beat", () -> beat("2", "3"));
        note("beat too late", () -> beat("2", "3"));
        note(
                "give up",
                () -> dynamo.deleteItem(r -> r.tableName(TABLE)
                                .key(Map.of(KEY, text("lock")))
                                .conditionExpression("attribute_exists(#pk) AND #rvn = :rvn AND #on = :on")
                                .expressionAttributeNames(
                                        Map.of("#pk", KEY, "#rvn", "recordVersionNumber", "#on", "ownerName"))
                                .expressionAttributeValues(Map.of(":rvn", text("3"), ":on", text("ann"))))
                        .hasAttributes());
    }

    private Object lock(String version, String condition, Map<String, AttributeValue> values) {
        Map<String, String> names = new TreeMap<>(Map.of("#pk", KEY));
        if (condition.contains("#rvn")) {
            names.put("#rvn", "recordVersionNumber");
        }
        return dynamo.putItem(r -> r.tableName(TABLE)
                        .item(Map.of(
                                KEY,
                                text("lock"),
                                "ownerName",
                                text("ann"),
                                "recordVersionNumber",
                                text(version),
                                "entityType",
                                text("LEADER"),
                                "data",
                                AttributeValue.fromB(SdkBytes.fromUtf8String("x"))))
                        .conditionExpression(condition)
                        .expressionAttributeNames(names)
                        .expressionAttributeValues(values.isEmpty() ? null : values))
                .hasAttributes();
    }

    private Object beat(String seen, String next) {
        return dynamo.updateItem(r -> r.tableName(TABLE)
                        .key(Map.of(KEY, text("lock")))
                        .conditionExpression("attribute_exists(#pk) AND #rvn = :rvn AND #on = :on")
                        .updateExpression("SET #ld = :ld, #rvn = :newRvn")
                        .expressionAttributeNames(Map.of(
                                "#pk", KEY, "#rvn", "recordVersionNumber", "#on", "ownerName", "#ld", "leaseDuration"))
                        .expressionAttributeValues(Map.of(
                                ":rvn", text(seen), ":on", text("ann"), ":ld", text("20000"), ":newRvn", text(next))))
                .hasAttributes();
    }

    private void workerMetrics() {
        note(
                "tell metrics",
                () -> sorted(dynamo.updateItem(r -> r.tableName(TABLE)
                                .key(Map.of(KEY, text("ann")))
                                .updateExpression(
                                        "SET #AMZN_MAPPED_et = :AMZN_MAPPED_et, #AMZN_MAPPED_ms = :AMZN_MAPPED_ms"
                                                + " REMOVE #AMZN_MAPPED_x")
                                .expressionAttributeNames(Map.of(
                                        "#AMZN_MAPPED_et",
                                        "entityType",
                                        "#AMZN_MAPPED_ms",
                                        "metricStats",
                                        "#AMZN_MAPPED_x",
                                        "x"))
                                .expressionAttributeValues(Map.of(
                                        ":AMZN_MAPPED_et",
                                        text("WORKER_METRIC_STATS"),
                                        ":AMZN_MAPPED_ms",
                                        AttributeValue.fromM(Map.of(
                                                "C",
                                                AttributeValue.fromL(
                                                        List.of(number(1), AttributeValue.fromBool(true)))))))
                                .returnValues(ReturnValue.ALL_NEW))
                        .attributes()));
        note(
                "forget a dead worker",
                () -> dynamo.deleteItem(r -> r.tableName(TABLE)
                                .key(Map.of(KEY, text("ann")))
                                .conditionExpression("#key = :value AND attribute_exists (leaseKey)")
                                .expressionAttributeNames(Map.of("#key", "entityType"))
                                .expressionAttributeValues(Map.of(":value", text("WORKER_METRIC_STATS"))))
                        .hasAttributes());
    }

    // ---- reads ----

    private void reads() {
        note(
                "get",
                () -> sorted(dynamo.getItem(r -> r.tableName(TABLE)
                                .key(Map.of(KEY, text("shard-2")))
                                .consistentRead(true))
                        .item()));
        note(
                "get nothing",
                () -> dynamo.getItem(r -> r.tableName(TABLE).key(Map.of(KEY, text("shard-9"))))
                        .hasItem());
        note(
                "get some attributes",
                () -> sorted(dynamo.getItem(r -> r.tableName(TABLE)
                                .key(Map.of(KEY, text("shard-2")))
                                .projectionExpression("#k, leaseOwner, absent, absent2.x")
                                .expressionAttributeNames(Map.of("#k", KEY)))
                        .item()));
        note(
                "scan some attributes",
                () -> dynamo
                        .scan(r -> r.tableName(TABLE)
                                .projectionExpression("leaseKey,leaseOwner")
                                .select("SPECIFIC_ATTRIBUTES"))
                        .items()
                        .stream()
                        .map(item -> sorted(item).toString())
                        .sorted()
                        .toList());
        note("get a part of a map", () -> {
            Map<String, AttributeValue> key = Map.of(KEY, text("nested"));
            dynamo.putItem(r -> r.tableName(TABLE)
                    .item(Map.of(
                            KEY, text("nested"), "m", AttributeValue.fromM(Map.of("a", text("1"), "b", text("2"))))));
            Object part = sorted(dynamo.getItem(r -> r.tableName(TABLE).key(key).projectionExpression("m.a"))
                    .item());
            dynamo.deleteItem(r -> r.tableName(TABLE).key(key));
            return part;
        });
        note("overlapping paths", () -> dynamo.scan(r -> r.tableName(TABLE).projectionExpression("m, m.a")));
        note("get by another key", () -> dynamo.getItem(r -> r.tableName(TABLE).key(Map.of("id", text("shard-9")))));
        note(
                "leases of a worker",
                () -> dynamo
                        .query(r -> r.tableName(TABLE)
                                .indexName(INDEX)
                                .keyConditionExpression("leaseOwner = :leaseOwner")
                                .expressionAttributeValues(Map.of(":leaseOwner", text("bob"))))
                        .items()
                        .stream()
                        .map(LeaseCalls::sorted)
                        .toList());
        note(
                "all leases",
                () -> dynamo
                        .scan(r -> r.tableName(TABLE)
                                .filterExpression("entityType = :entityType")
                                .expressionAttributeValues(Map.of(":entityType", text("LEASE"))))
                        .items()
                        .stream()
                        .map(LeaseCalls::sorted)
                        .map(String::valueOf)
                        .sorted(Comparator.naturalOrder())
                        .toList());
    }

    @Override
    public void close() {
        dynamo.close();
    }

    // ---- other readers: range keys, comparisons and nested attributes ----

    private static final String STATE = "state-of-other-readers";
    private static final Map<String, AttributeValue> VALUES = Map.of(
            ":9", number(9),
            ":10", number(10),
            ":11", number(11),
            ":a", text("a"),
            ":b", text("b"),
            ":s", text("s"),
            ":N", text("N"),
            ":high", text("\u00e9"),
            ":map", AttributeValue.fromM(Map.of()));

    private static @Nullable Map<String, AttributeValue> valuesIn(String expression) {
        Map<String, AttributeValue> used = new TreeMap<>(VALUES);
        used.keySet().removeIf(name -> !expression.contains(name));
        return used.isEmpty() ? null : used;
    }

    private static Map<String, AttributeValue> place(String hash, String range) {
        return Map.of("rk", text(range), "hk", text(hash));
    }

    private void otherReaders() {
        note(
                "make a table with a range key",
                () -> dynamo.createTable(r -> r.tableName(STATE)
                                .billingMode("PAY_PER_REQUEST")
                                .streamSpecification(streams -> streams.streamEnabled(false))
                                .keySchema(key("hk", KeyType.HASH), key("rk", KeyType.RANGE))
                                .attributeDefinitions(
                                        AttributeDefinition.builder()
                                                .attributeName("hk")
                                                .attributeType("S")
                                                .build(),
                                        AttributeDefinition.builder()
                                                .attributeName("rk")
                                                .attributeType("S")
                                                .build()))
                        .tableDescription()
                        .keySchema());
        Await.until(
                "the table is active",
                () -> dynamo.describeTable(r -> r.tableName(STATE))
                        .table()
                        .tableStatusAsString()
                        .equals("ACTIVE"));
        for (String key : List.of("s/b", "s/a", "s/ba", "s/c", "sa/a", "s\0\0a/b", "s/a\0\0b")) {
            dynamo.putItem(r -> r.tableName(STATE).item(place(key.split("/", -1)[0], key.split("/", -1)[1])));
        }
        note(
                "count the items",
                () -> dynamo.scan(r -> r.tableName(STATE).select("COUNT")).count());
        note("get by half a key", () -> dynamo.getItem(r -> r.tableName(STATE).key(Map.of("hk", text("s")))));
        note(
                "scan after half a key",
                () -> dynamo.scan(r -> r.tableName(STATE).exclusiveStartKey(Map.of("hk", text("s")))));
        note("put half a key", () -> dynamo.putItem(r -> r.tableName(STATE).item(Map.of("hk", text("s")))));
        updates();
        conditions();
        queries();
        note(
                "delete one",
                () -> sorted(dynamo.deleteItem(
                                r -> r.tableName(STATE).key(place("s", "b")).returnValues("ALL_OLD"))
                        .attributes()));
        dynamo.deleteTable(r -> r.tableName(STATE));
    }

    private void updates() {
        for (String update : List.of(
                "SET m.x = :a",
                "SET m = :map, n = :10, t = :b",
                "SET m.x = :map, m.y = :9",
                "SET m.x.z = if_not_exists(m.x.z, :a), m.y = if_not_exists(m.y, :11)",
                "SET m.x = :map, m.x.z = :b",
                "SET m.x.z = :b, m = :map",
                "SET n.x = :a",
                "SET rk = :b",
                "SET m.gone = :a",
                "REMOVE m.gone, m.never SET u = :a")) {
            note(
                    update,
                    () -> nested(AttributeValue.fromM(dynamo.updateItem(r -> r.tableName(STATE)
                                    .key(place("s", "a"))
                                    .updateExpression(update)
                                    .expressionAttributeValues(valuesIn(update))
                                    .returnValues("ALL_NEW"))
                            .attributes())));
        }
        for (String returned : List.of("UPDATED_OLD", "UPDATED_NEW")) {
            String update = "SET u = :b, m.y = :9, " + returned + " = :a";
            note(
                    returned,
                    () -> nested(AttributeValue.fromM(dynamo.updateItem(r -> r.tableName(STATE)
                                    .key(place("s", "a"))
                                    .updateExpression(update)
                                    .expressionAttributeValues(valuesIn(update))
                                    .returnValues(returned))
                            .attributes())));
        }
    }

    private static Object nested(AttributeValue value) {
        Map<String, Object> members = new TreeMap<>();
        value.m().forEach((name, member) -> members.put(name, nested(member)));
        return value.hasM() ? members : value;
    }

    private void conditions() {
        List<String> conditions = new ArrayList<>(List.of(
                "t < :high",
                "t > :10",
                "absent < :10",
                "absent <> :10",
                "NOT absent < :10",
                "NOT n = :10 OR t = :b",
                "NOT (n = :10 OR t = :b)",
                "n BETWEEN :9 AND :10 AND t = :b",
                "n between :11 and :11",
                "n IN (:9, :10)",
                "n IN (:9, :11)",
                "begins_with(t, :b)",
                "begins_with(t, :a)",
                "attribute_type(n, :N)",
                "attribute_type(t, :N)",
                "attribute_type(t, :a)",
                "m.x.z = :a",
                "m.y < :10",
                "attribute_exists(m.x.z)",
                "attribute_not_exists(n.x.z)"));
        for (String operator : List.of("<", "<=", ">", ">=", "<>")) {
            List.of(":9", ":10", ":11").forEach(value -> conditions.add("n " + operator + " " + value));
        }
        for (String condition : conditions) {
            note(
                    condition,
                    () -> dynamo.updateItem(r -> r.tableName(STATE)
                                    .key(place("s", "a"))
                                    .updateExpression("REMOVE absent")
                                    .conditionExpression(condition)
                                    .expressionAttributeValues(valuesIn(condition)))
                            .hasAttributes());
        }
    }

    private void queries() {
        for (String query : List.of(
                "hk = :s",
                "hk = :s AND rk = :b",
                "rk = :b AND hk = :s",
                "rk > :b AND hk = :s",
                "hk = :s AND begins_with(rk, :b)",
                "hk = :s AND rk BETWEEN :a AND :b",
                "hk = :s AND t = :b",
                "hk = :s AND rk <> :b",
                "rk = :b")) {
            note(
                    query,
                    () -> dynamo
                            .queryPaginator(r -> r.tableName(STATE)
                                    .limit(2)
                                    .keyConditionExpression(query)
                                    .expressionAttributeValues(valuesIn(query)))
                            .items()
                            .stream()
                            .map(item -> item.get("rk"))
                            .toList());
        }
    }
}
