package io.millrace.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.access.policy.RequestContext;
import io.millrace.common.metadata.AccessRules;
import io.millrace.proto.storage.v1.IdentityState;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.pcollections.TreePMap;

/** Groups that an identity provider names with a call. */
class TokenGroupsTest {

    private static final String ACCOUNT = "123456789012";
    private static final String ALICE = "oidc/login.example.com/alice";
    private static final String DENIES_WRITES = """
            {"Version": "2012-10-17", "Statement": {"Effect": "Deny", "Action": "kinesis:Put*", "Resource": "*"}}
            """;

    private final ClusterPolicies policies = ClusterPolicies.of(
            ACCOUNT,
            new AccessRules(
                    TreePMap.<String, IdentityState>empty()
                            .plus(ALICE, identity(ALICE, "ReadOnly"))
                            .plus("group/shops", identity("group/shops", "Producer"))
                            .plus("group/guests", identity("group/guests", "NoWrites")),
                    TreePMap.<String, String>empty().plus("NoWrites", DENIES_WRITES)),
            Map.of());

    @Test
    void countLikeGroupsOfTheIdentity() {
        assertThat(may(ALICE, "kinesis:GetRecords")).isTrue();
        assertThat(may(ALICE, "kinesis:GetRecords", "shops")).isTrue();
        assertThat(may(ALICE, "kinesis:PutRecord", "shops")).isTrue();
        assertThat(may(ALICE, "kinesis:PutRecord", "shops", "guests")).isFalse();
    }

    /** Decisions are remembered by who asks. */
    @Test
    void countForThatCallOnly() {
        for (int i = 0; i < 2; i++) {
            assertThat(may(ALICE, "kinesis:PutRecord", "shops")).isTrue();
            assertThat(may(ALICE, "kinesis:PutRecord")).isFalse();
            assertThat(may(ALICE, "kinesis:PutRecord", "users")).isFalse();
        }
    }

    @Test
    void areEnoughForWhoHasNoIdentity() {
        String bob = "oidc/login.example.com/bob";
        assertThat(may(bob, "kinesis:PutRecord", "shops")).isTrue();
        assertThat(may(bob, "kinesis:PutRecord")).isFalse();
        assertThat(may(bob, "kinesis:PutRecord", "user/admin", "admin")).isFalse();
    }

    private boolean may(String principal, String action, String... groups) {
        Permission permission = new Permission(action, "arn:aws:kinesis:us-east-1:" + ACCOUNT + ":stream/orders");
        return policies.decide(policies.request(principal, List.of(groups), permission, RequestContext.NONE))
                .isAllowed();
    }

    private static IdentityState identity(String name, String policy) {
        return IdentityState.newBuilder().setName(name).addPolicies(policy).build();
    }
}
