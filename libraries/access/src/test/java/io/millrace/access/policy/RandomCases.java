package io.millrace.access.policy;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Requests with policies, drawn so that their elements match about as often as not. Not drawn is what {@link PolicyOracleIT} names.
 */
final class RandomCases {

    /**
     * A request with policies.
     *
     * @param context all condition keys, also those of the principal
     */
    record Case(
            AccessRequest request,
            Map<String, List<String>> context,
            List<Map<String, Object>> identityPolicies,
            @Nullable Map<String, Object> resourcePolicy) {}

    private static final String HERE = "123456789012";
    private static final String ELSEWHERE = "210987654321";
    private static final String STREAMS = "arn:aws:kinesis:us-east-1:" + HERE + ":stream/";

    private static final List<String> TEXTS = List.of("alice", "bob", "Alice", "red", "x*y", "x.y", "");
    private static final List<String> TAG_KEYS = List.of("team", "Team", "cost", "owner");

    /** What requests may have by condition key, and what policies compare it with. */
    private static final Map<String, List<String>> VALUES = new TreeMap<>(Map.of(
            "aws:userid", TEXTS,
            "aws:UserAgent", TEXTS,
            "aws:PrincipalTag/Team", TEXTS,
            "aws:MultiFactorAuthAge", List.of("5", "10", "10.5", "-1", "100"),
            "aws:CurrentTime",
                    List.of("2029-12-31T23:59:59Z", "2030-01-01", "2030-01-01T01:00:00+01:00", "2030-01-01T00:00:01Z"),
            "aws:EpochTime", List.of("1893455999", "1893456000", "1893456001"),
            "aws:SecureTransport", List.of("true", "false"),
            "aws:PrincipalTag/Key", List.of("QUI=", "QUM=", "QUJD"),
            "aws:SourceIp", List.of("10.0.0.1", "10.0.1.1", "203.0.113.7", "2001:db8::1"),
            "aws:SourceArn",
                    List.of(
                            "arn:aws:sns:us-east-1:123456789012:orders",
                            "arn:aws:sns:eu-west-1:123456789012:orders",
                            "arn:aws:sqs:us-east-1:210987654321:orders:1")));

    private static final List<String> RANGES =
            List.of("10.0.0.0/16", "10.0.0.0/24", "203.0.113.7/32", "128.0.0.0/1", "2001:db8::/32");

    /** Which of them the operators compare that begin so. */
    private static final Map<String, List<String>> KEYS = Map.of(
            "String", List.of("aws:username", "aws:userid", "aws:UserAgent", "aws:PrincipalTag/Team"),
            "Numeric", List.of("aws:MultiFactorAuthAge"),
            "Date", List.of("aws:CurrentTime", "aws:EpochTime"),
            "Bool", List.of("aws:SecureTransport"),
            "Binary", List.of("aws:PrincipalTag/Key"),
            "IpAddress", List.of("aws:SourceIp"),
            "NotIpAddress", List.of("aws:SourceIp"),
            "Arn", List.of("aws:SourceArn", "aws:PrincipalArn"));

    private final Random random;
    private final Set<String> operators = new TreeSet<>();

    RandomCases(long seed) {
        random = new Random(seed);
    }

    /** Names of all operators drawn so far, without quantifiers and IfExists. */
    Set<String> operators() {
        return operators;
    }

    Case next() {
        Principal principal = Principal.of(chance(25) ? ELSEWHERE : HERE, "user/" + one("alice", "bob"));
        Map<String, List<String>> context = context(principal);
        boolean ofConsumer = chance(15);
        AccessRequest request = new AccessRequest(
                principal,
                ofConsumer
                        ? "kinesis:SubscribeToShard"
                        : one("kinesis:PutRecord", "kinesis:GetRecords", "kinesis:DescribeStream"),
                List.of(STREAMS + (ofConsumer ? "orders/consumer/app:1" : one("orders", "alice-1", "payments"))),
                RequestContext.of(context));
        List<Map<String, Object>> identityPolicies = new ArrayList<>();
        for (int count = random.nextInt(3); count >= 0; count--) {
            identityPolicies.add(document(context, PolicyType.IDENTITY));
        }
        return new Case(request, context, identityPolicies, chance(60) ? document(context, PolicyType.RESOURCE) : null);
    }

    private Map<String, List<String>> context(Principal principal) {
        Map<String, List<String>> context = new TreeMap<>();
        VALUES.forEach((key, values) -> {
            if (chance(75)) {
                context.put(key, List.of(one(values)));
            }
        });
        if (chance(75)) {
            context.put("aws:TagKeys", some(TAG_KEYS));
        }
        context.put("aws:username", List.of(principal.userName()));
        context.put("aws:PrincipalArn", List.of(principal.arn()));
        context.put("aws:PrincipalAccount", List.of(principal.account()));
        return context;
    }

    private Map<String, Object> document(Map<String, List<String>> context, PolicyType type) {
        List<Object> statements = new ArrayList<>();
        for (int count = random.nextInt(3); count >= 0; count--) {
            statements.add(statement(context, type));
        }
        return Map.of(
                "Version",
                "2012-10-17",
                "Statement",
                statements.size() == 1 && chance(50) ? statements.get(0) : statements);
    }

    private Map<String, Object> statement(Map<String, List<String>> context, PolicyType type) {
        Map<String, Object> statement = new LinkedHashMap<>();
        boolean denies = chance(30);
        statement.put("Effect", denies ? "Deny" : "Allow");
        if (type == PolicyType.RESOURCE) {
            statement.put(denies && chance(25) ? "NotPrincipal" : "Principal", principals());
        }
        statement.put(
                chance(10) ? "NotAction" : "Action",
                oneOrMore(some(List.of(
                        "*",
                        "kinesis:*",
                        "kinesis:Put*",
                        "kinesis:putrecord",
                        "kinesis:?etRecords",
                        "kinesis:*Stream*",
                        "s3:*"))));
        if (chance(10)) {
            statement.put(
                    "NotResource",
                    oneOrMore(some(List.of(STREAMS + "orders", STREAMS + "${aws:username}*", STREAMS + "p?yments"))));
        } else {
            statement.put(
                    "Resource",
                    oneOrMore(some(List.of(
                            "*",
                            STREAMS + "*",
                            "arn:aws:kinesis:*:*:stream/ord*",
                            "arn:aws:kinesis:us-*-1:" + HERE + ":stream/*s",
                            STREAMS + "${aws:username}-?",
                            STREAMS + "${aws:PrincipalTag/Team}*",
                            STREAMS + "${aws:PrincipalTag/Team, 'pay'}*",
                            "arn:aws:s3:::orders"))));
        }
        Map<String, Map<String, Object>> conditions = new LinkedHashMap<>();
        for (int count = random.nextInt(3); count > 0; count--) {
            addCondition(conditions, context);
        }
        if (!conditions.isEmpty()) {
            statement.put("Condition", conditions);
        }
        return statement;
    }

    private Object principals() {
        return chance(25)
                ? "*"
                : Map.of(
                        "AWS",
                        oneOrMore(some(List.of(
                                HERE,
                                ELSEWHERE,
                                "arn:aws:iam::" + HERE + ":root",
                                "arn:aws:iam::" + HERE + ":user/alice",
                                "arn:aws:iam::" + HERE + ":user/bob",
                                "arn:aws:iam::" + ELSEWHERE + ":user/alice"))));
    }

    private void addCondition(Map<String, Map<String, Object>> conditions, Map<String, List<String>> context) {
        int number = random.nextInt(Operator.ALL.size() + 1);
        if (number == Operator.ALL.size()) {
            operators.add("Null");
            conditions
                    .computeIfAbsent("Null", name -> new LinkedHashMap<>())
                    .put(one(List.copyOf(VALUES.keySet())), one("true", "false"));
            return;
        }
        Operator operator = Operator.ALL.get(number);
        operators.add(operator.name());
        String quantifier = chance(70) ? "" : one("ForAnyValue:", "ForAllValues:");
        boolean text = operator.name().startsWith("String");
        String key = text && !quantifier.isEmpty() && chance(70) ? "aws:TagKeys" : one(keys(operator));
        List<String> values = new ArrayList<>();
        for (int count = random.nextInt(3); count >= 0; count--) {
            values.add(value(operator, key, context.getOrDefault(key, List.of())));
        }
        conditions
                .computeIfAbsent(
                        quantifier + operator.name() + (chance(20) ? "IfExists" : ""), name -> new LinkedHashMap<>())
                .put(key, oneOrMore(values));
    }

    private static List<String> keys(Operator operator) {
        return KEYS.entrySet().stream()
                .filter(entry -> operator.name().startsWith(entry.getKey()))
                .findFirst()
                .orElseThrow()
                .getValue();
    }

    /** Half of the time what the request has. */
    private String value(Operator operator, String key, List<String> given) {
        if (key.equals("aws:SourceIp")) {
            return one(RANGES);
        }
        List<String> others = key.equals("aws:TagKeys") ? TAG_KEYS : VALUES.getOrDefault(key, TEXTS);
        String value = given.isEmpty() || chance(50) ? one(others) : one(given);
        if (operator.name().startsWith("Arn")) {
            return arn(value);
        }
        if (!operator.name().startsWith("String")) {
            return value;
        }
        if (chance(15)) {
            return operator.inverted() ? "${aws:username}" : one("${aws:username}", "${aws:PrincipalTag/Team}");
        }
        return operator.name().endsWith("Like") && !value.isEmpty() ? withWildcard(value) : value;
    }

    private String arn(String value) {
        if (!value.startsWith("arn:")) {
            return "arn:aws:iam::*:user/${aws:username}";
        }
        String[] parts = value.split(":", 6);
        parts[2 + random.nextInt(4)] = "*";
        return String.join(":", parts);
    }

    private String withWildcard(String value) {
        int place = random.nextInt(value.length());
        return value.substring(0, place) + one("*", "?", "?*") + value.substring(place + 1);
    }

    private boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    private String one(String... values) {
        return values[random.nextInt(values.length)];
    }

    private String one(List<String> values) {
        return values.get(random.nextInt(values.size()));
    }

    /** One to three of them. */
    private List<String> some(List<String> values) {
        List<String> some = new ArrayList<>();
        for (int count = random.nextInt(3); count >= 0; count--) {
            some.add(one(values));
        }
        return some.stream().distinct().toList();
    }

    /** A list of one may stand without its brackets. */
    private Object oneOrMore(List<String> values) {
        return values.size() == 1 && chance(50) ? values.get(0) : values;
    }
}
