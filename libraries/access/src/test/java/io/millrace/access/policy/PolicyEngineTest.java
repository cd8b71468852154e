package io.millrace.access.policy;

import static io.millrace.access.policy.Requests.ACCOUNT;
import static io.millrace.access.policy.Requests.ALICE;
import static io.millrace.access.policy.Requests.STREAM;
import static io.millrace.access.policy.Requests.resource;
import static io.millrace.access.policy.Requests.statements;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PolicyEngineTest {

    @Test
    void knowsWhoseAndWhichPolicy() {
        PolicyEngine engine = new PolicyEngine(
                Map.of(ALICE.arn(), List.of(new Policy("put", allow("'Action':'kinesis:Put*'")))),
                Map.of(
                        STREAM,
                        resource("{'Statement':{'Effect':'Allow','Principal':'*','Action':'kinesis:Get*','Resource':'"
                                + STREAM + "'}}")));
        Principal bob = Principal.of(ACCOUNT, "user/bob");
        // Twice: what is remembered must be the same.
        for (int i = 0; i < 2; i++) {
            assertThat(decide(engine, ALICE, "kinesis:PutRecord", STREAM)).isTrue();
            assertThat(decide(engine, ALICE, "kinesis:PutRecord", STREAM + "2")).isTrue();
            assertThat(decide(engine, bob, "kinesis:PutRecord", STREAM)).isFalse();
            assertThat(decide(engine, bob, "kinesis:GetRecords", STREAM)).isTrue();
            assertThat(decide(engine, bob, "kinesis:GetRecords", STREAM + "2")).isFalse();
        }
    }

    /** Columns: elements of a statement; whether its second decision is remembered. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'Action':'*'                                                                | true
            'Action':'*','Condition':{'StringEquals':{'aws:username':'alice'}}          | true
            'Action':'*','Condition':{'StringEquals':{'aws:username':'${aws:userid}'}}  | false
            'Action':'*','Condition':{'Bool':{'aws:SecureTransport':'true'}}            | false
            'Action':'kinesis:Get*','Condition':{'Bool':{'aws:SecureTransport':'true'}} | true
            """)
    void remembersWhatNothingElseDecides(String elements, boolean remembered) {
        PolicyEngine engine =
                new PolicyEngine(Map.of(ALICE.arn(), List.of(new Policy("test", allow(elements)))), Map.of());
        List<String> asked = new ArrayList<>();
        AccessRequest request = new AccessRequest(ALICE, "kinesis:PutRecord", List.of(STREAM), key -> {
            asked.add(key);
            return List.of("true");
        });
        Decision first = engine.decide(request);
        asked.clear();
        Decision second = engine.decide(request);
        assertThat(second).isEqualTo(first);
        if (remembered) {
            assertThat(second).isSameAs(first);
            assertThat(asked).isEmpty();
        } else {
            assertThat(second).isNotSameAs(first);
            assertThat(asked).isNotEmpty();
        }
    }

    /** Many more than there are places. */
    @Test
    void mixesNothingUpWhenItForgets() {
        PolicyEngine engine = new PolicyEngine(
                Map.of(
                        ALICE.arn(),
                        List.of(new Policy(
                                "own",
                                statements("{'Effect':'Allow','Action':'*','Resource':"
                                        + "'arn:aws:kinesis:*:*:stream/*7'}")))),
                Map.of());
        for (int round = 0; round < 2; round++) {
            for (int i = 0; i < 40_000; i++) {
                assertThat(decide(engine, ALICE, "kinesis:PutRecord", STREAM + i))
                        .isEqualTo(i % 10 == 7);
            }
        }
    }

    private static PolicyDocument allow(String elements) {
        return statements("{'Effect':'Allow','Resource':'*'," + elements + "}");
    }

    private static boolean decide(PolicyEngine engine, Principal principal, String action, String resource) {
        return engine.decide(new AccessRequest(principal, action, List.of(resource), RequestContext.NONE))
                .isAllowed();
    }
}
