package io.millrace.access.policy;

import static io.millrace.access.policy.Requests.ALICE;
import static io.millrace.access.policy.Requests.STREAM;
import static io.millrace.access.policy.Requests.decide;
import static io.millrace.access.policy.Requests.identity;
import static io.millrace.access.policy.Requests.request;
import static io.millrace.access.policy.Requests.resource;
import static io.millrace.access.policy.Requests.statements;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.access.policy.Decision.Outcome;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PolicyEvaluatorTest {

    private static final String ALLOW_ALL = "{'Effect':'Allow','Action':'*','Resource':'*'}";

    @ParameterizedTest(name = "{0} allows {1}: {2}")
    @CsvSource(delimiter = '|', textBlock = """
            "Action":"*"                                        | kinesis:PutRecord | true
            "Action":"kinesis:PutRecord"                        | kinesis:PutRecord | true
            "Action":"KINESIS:putrecord"                        | kinesis:PutRecord | true
            "Action":"kinesis:PutRecord"                        | kinesis:PutRecords | false
            "Action":"kinesis:PutRecord?"                       | kinesis:PutRecords | true
            "Action":["kinesis:Get*","kinesis:Put*"]            | kinesis:PutRecords | true
            "Action":"kinesis:*"                                | millrace:DrainNode | false
            "NotAction":"kinesis:*"                             | millrace:DrainNode | true
            "NotAction":["kinesis:Get*","kinesis:Put*"]         | kinesis:PutRecord | false
            """)
    void matchesActions(String element, String action, boolean expected) {
        PolicyDocument policy = statements("{'Effect':'Allow','Resource':'*'," + element + "}");
        assertThat(decide(request(action, STREAM), policy).isAllowed()).isEqualTo(expected);
    }

    @ParameterizedTest(name = "{0} allows {1}: {2}")
    @CsvSource(delimiter = '|', textBlock = """
            "Resource":"*"                                      | stream/orders | true
            "Resource":"arn:aws:kinesis:us-east-1:123456789012:stream/orders" | stream/orders | true
            "Resource":"arn:aws:kinesis:us-east-1:123456789012:stream/orders" | stream/Orders | false
            "Resource":"arn:aws:kinesis:*:*:stream/ord*"        | stream/orders | true
            "Resource":"arn:aws:kinesis:*:*:stream/orders"      | stream/orders/consumer/app:1 | false
            "Resource":"arn:aws:kinesis:*:*:*/app:*"            | stream/orders/consumer/app:1 | true
            "Resource":"arn:aws:kinesis:*"                      | stream/orders | true
            "Resource":"arn:aws:kinesis:*:*:stream/orders"      | group/x:stream/orders | false
            "Resource":"arn:aws:kinesis:*:${aws:PrincipalAccount}:stream/*" | stream/orders | true
            "Resource":"arn:aws:kinesis:*:group/x:y"            | group/x:y | true
            "NotResource":"arn:aws:kinesis:*:*:stream/orders"   | group/x:stream/orders | false
            "Resource":"arn:aws:kinesis:*:*:stream/${aws:username}-*" | stream/alice-1 | true
            "Resource":"arn:aws:kinesis:*:*:stream/${aws:username}-*" | stream/bob-1 | false
            "Resource":"arn:aws:kinesis:*:*:stream/${aws:PrincipalTag/team}*" | stream/orders | false
            "NotResource":"arn:aws:kinesis:*:*:stream/${aws:PrincipalTag/team}*" | stream/orders | true
            "NotResource":"arn:aws:kinesis:*:*:stream/orders"   | stream/orders | false
            "NotResource":["arn:aws:s3:::b","arn:aws:kinesis:*:*:stream/o*"] | stream/payments | true
            """)
    void matchesResources(String element, String name, boolean expected) {
        PolicyDocument policy = statements("{'Effect':'Allow','Action':'*'," + element + "}");
        AccessRequest request = request("kinesis:PutRecord", "arn:aws:kinesis:us-east-1:123456789012:" + name);
        assertThat(decide(request, policy).isAllowed()).isEqualTo(expected);
    }

    @Test
    void takesAnyOfTheNamesOfAResource() {
        AccessRequest request = request("kinesis:UpdateShardCount", "*", STREAM);
        String effect = "{'Effect':'%s','Action':'kinesis:*','%s':'" + STREAM + "'}";
        assertThat(decide(request, statements(effect.formatted("Allow", "Resource")))
                        .isAllowed())
                .isTrue();
        assertThat(decide(request, statements(ALLOW_ALL + "," + effect.formatted("Deny", "Resource")))
                        .outcome())
                .isEqualTo(Outcome.EXPLICITLY_DENIED);
        assertThat(decide(request, statements(effect.formatted("Allow", "NotResource")))
                        .isAllowed())
                .isFalse();
    }

    @Test
    void namesWhatDecided() {
        PolicyDocument first = statements("{'Effect':'Deny','Action':'kinesis:Delete*','Resource':'*'},"
                + "{'Sid':'Write','Effect':'Allow','Action':'kinesis:Put*','Resource':'*'}");
        List<Policy> policies = List.of(new Policy("first", first), new Policy("second", statements(ALLOW_ALL)));
        assertThat(PolicyEvaluator.decide(request("kinesis:PutRecord", STREAM), policies, null))
                .isEqualTo(new Decision(Outcome.ALLOWED, PolicyType.IDENTITY, "first", "Write"));
        assertThat(PolicyEvaluator.decide(request("kinesis:GetRecords", STREAM), policies, null))
                .isEqualTo(new Decision(Outcome.ALLOWED, PolicyType.IDENTITY, "second", "1"));
        assertThat(PolicyEvaluator.decide(request("kinesis:DeleteStream", STREAM), policies, null))
                .isEqualTo(new Decision(Outcome.EXPLICITLY_DENIED, PolicyType.IDENTITY, "first", "1"));
        assertThat(PolicyEvaluator.decide(request("kinesis:DeleteStream", STREAM), List.of(), null))
                .isEqualTo(new Decision(Outcome.IMPLICITLY_DENIED, PolicyType.IDENTITY, "", ""));
    }

    @Test
    void isDeniedByAStatementOfAnyPolicy() {
        PolicyDocument allow = statements(ALLOW_ALL);
        PolicyDocument deny = statements("{'Effect':'Deny','Action':'*','Resource':'*'}");
        assertThat(decide(request("kinesis:PutRecord", STREAM), allow, deny).outcome())
                .isEqualTo(Outcome.EXPLICITLY_DENIED);
        PolicyDocument ofStream = resource(
                "{'Statement':{'Effect':'Deny','Principal':{'AWS':'123456789012'},'Action':'*','Resource':'*'}}");
        assertThat(PolicyEvaluator.decide(
                        request("kinesis:PutRecord", STREAM), List.of(new Policy("all", allow)), ofStream))
                .isEqualTo(new Decision(Outcome.EXPLICITLY_DENIED, PolicyType.RESOURCE, "", "1"));
    }

    /** Columns: what the resource's policy says; may alice of the resource's account, with and without an own policy; and of another. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            "Effect":"Allow","Principal":"*"                               | true  | true  | true  | false
            "Effect":"Allow","Principal":{"AWS":"*"}                       | true  | true  | true  | false
            "Effect":"Allow","Principal":{"AWS":"@:user/alice"}            | true  | true  | true  | false
            "Effect":"Allow","Principal":{"AWS":"@:root"}                  | true  | false | true  | false
            "Effect":"Allow","Principal":{"AWS":["999999999999","@:user/bob"]} | true | false | false | false
            "Effect":"Allow","Principal":{"Service":"logs.amazonaws.com"}  | true  | false | false | false
            "Effect":"Deny","Principal":{"AWS":"@:user/alice"}             | false | false | false | false
            "Effect":"Deny","Principal":{"AWS":"@:user/bob"}               | true  | false | false | false
            "Effect":"Deny","NotPrincipal":{"AWS":"@:user/alice"}          | true  | false | false | false
            "Effect":"Deny","NotPrincipal":{"AWS":"@:user/bob"}            | false | false | false | false
            """)
    void combinesBothPolicies(String statement, boolean same, boolean sameAlone, boolean other, boolean otherAlone) {
        List<Policy> own = List.of(new Policy("own", statements(ALLOW_ALL)));
        Principal stranger = Principal.of("210987654321", "user/alice");
        assertThat(mayPut(ALICE, own, statement)).as("same account").isEqualTo(same);
        assertThat(mayPut(ALICE, List.of(), statement))
                .as("same account, no own policy")
                .isEqualTo(sameAlone);
        assertThat(mayPut(stranger, own, statement)).as("other account").isEqualTo(other);
        assertThat(mayPut(stranger, List.of(), statement))
                .as("other account, no own policy")
                .isEqualTo(otherAlone);
    }

    private static boolean mayPut(Principal principal, List<Policy> own, String statement) {
        PolicyDocument ofStream = resource("{'Version':'2012-10-17','Statement':{'Action':'*','Resource':'*',"
                + statement.replace("@", "arn:aws:iam::" + principal.account()) + "}}");
        AccessRequest request = new AccessRequest(principal, "kinesis:PutRecord", List.of(STREAM), RequestContext.NONE);
        return PolicyEvaluator.decide(request, own, ofStream).isAllowed();
    }

    @Test
    void refusesInTheWordsOfAws() {
        AccessRequest put = request("kinesis:PutRecord", STREAM);
        assertThat(decide(put).refusal(put))
                .isEqualTo(
                        "User: arn:aws:iam::123456789012:user/alice is not authorized to perform: kinesis:PutRecord on"
                                + " resource: " + STREAM
                                + " because no identity-based policy allows the kinesis:PutRecord action");
        AccessRequest list = request("kinesis:ListStreams", "*");
        PolicyDocument deny = identity("{'Statement':{'Effect':'Deny','Action':'*','Resource':'*'}}");
        assertThat(decide(list, deny).refusal(list))
                .isEqualTo(
                        "User: arn:aws:iam::123456789012:user/alice is not authorized to perform: kinesis:ListStreams"
                                + " with an explicit deny in an identity-based policy");
        PolicyDocument ofStream =
                resource("{'Statement':{'Effect':'Deny','Principal':'*','Action':'*','Resource':'*'}}");
        assertThat(PolicyEvaluator.decide(put, List.of(), ofStream).refusal(put))
                .endsWith("stream/orders with an explicit deny in a resource-based policy");
        AccessRequest abroad = request("kinesis:PutRecord", STREAM.replace("123456789012", "210987654321"));
        assertThat(decide(abroad, statements(ALLOW_ALL)).refusal(abroad))
                .endsWith(" because no resource-based policy allows the kinesis:PutRecord action");
    }
}
