package io.millrace.access.policy;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Documents and requests of tests, written short. */
final class Requests {

    static final String ACCOUNT = "123456789012";
    static final String STREAM = "arn:aws:kinesis:us-east-1:123456789012:stream/orders";
    static final Principal ALICE = Principal.of(ACCOUNT, "user/alice");

    private Requests() {}

    /** A document with ' for ". */
    static PolicyDocument identity(String json) {
        return PolicyDocument.parse(PolicyType.IDENTITY, json.replace('\'', '"'));
    }

    /** A document with ' for ". */
    static PolicyDocument resource(String json) {
        return PolicyDocument.parse(PolicyType.RESOURCE, json.replace('\'', '"'));
    }

    /** Statements of version 2012-10-17, with ' for ". */
    static PolicyDocument statements(String statements) {
        return identity("{'Version':'2012-10-17','Statement':[" + statements + "]}");
    }

    /** One that allows everything under a condition, with ' for ". */
    static PolicyDocument allowedIf(String condition) {
        return statements("{'Effect':'Allow','Action':'*','Resource':'*','Condition':" + condition + "}");
    }

    static AccessRequest request(String action, String... resources) {
        return new AccessRequest(ALICE, action, List.of(resources), RequestContext.NONE);
    }

    /**
     * A request to put a record.
     *
     * @param context {@code key=value} each; a key that comes again has several values
     */
    static AccessRequest put(String... context) {
        Map<String, List<String>> values = new LinkedHashMap<>();
        for (String entry : context) {
            String[] parts = entry.split("=", 2);
            values.merge(
                    parts[0],
                    List.of(parts[1]),
                    (before, more) ->
                            Stream.concat(before.stream(), more.stream()).toList());
        }
        return new AccessRequest(ALICE, "kinesis:PutRecord", List.of(STREAM), RequestContext.of(values));
    }

    static Decision decide(AccessRequest request, PolicyDocument... identityPolicies) {
        return PolicyEvaluator.decide(
                request,
                Arrays.stream(identityPolicies)
                        .map(document -> new Policy("test", document))
                        .toList(),
                null);
    }
}
