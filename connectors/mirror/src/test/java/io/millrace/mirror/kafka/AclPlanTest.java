package io.millrace.mirror.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.mirror.migration.Finding;
import io.millrace.proto.api.v1.Acl;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;

class AclPlanTest {
    @Test
    void deniesComeFirstAndNobodyBecomesAnAdministrator() {
        AclPlan plan = AclPlan.of(
                List.of(
                        acl(ResourceType.TOPIC, "orders", "*", AclPermissionType.ALLOW),
                        acl(ResourceType.TOPIC, "other", "*", AclPermissionType.ALLOW),
                        acl(ResourceType.TOPIC, "secret", "*", AclPermissionType.DENY),
                        acl(ResourceType.CLUSTER, "kafka-cluster", "*", AclPermissionType.ALLOW),
                        acl(ResourceType.DELEGATION_TOKEN, "token", "*", AclPermissionType.DENY)),
                "orders"::equals);
        assertThat(plan.acls()).map(Acl::getResourceName).containsExactly("secret", "orders");
        assertThat(plan.findings())
                .map(Finding::kind)
                .containsExactly(Finding.Kind.WARNING, Finding.Kind.WARNING, Finding.Kind.NOTE, Finding.Kind.NOTE);
    }

    @Test
    void aDenyThatCannotBeCopiedIsAnError() {
        AclPlan plan = AclPlan.of(
                List.of(acl(ResourceType.TOPIC, "orders", "a-host-name", AclPermissionType.DENY)), any -> true);
        assertThat(plan.findings()).map(Finding::kind).containsExactly(Finding.Kind.ERROR);
    }

    @Test
    void principalsThatCouldNameOtherCallersAreListed() {
        List<Acl> acls = Stream.of("CN=app,OU=prod", "*", "CN=app", "CN=app, OU=test", "admin", "group/ops", "alice")
                .map(name -> Acl.newBuilder().setPrincipal("User:" + name).build())
                .toList();
        assertThat(PrincipalFindings.of(acls))
                .map(finding -> finding.kind() + finding.text().replaceFirst(".*: ", " "))
                .containsExactly(
                        "WARNING User:CN=app.",
                        "WARNING User:CN=app, OU=test.",
                        "WARNING User:admin; User:group/ops.",
                        "NOTE User:alice.");
    }

    private static AclBinding acl(ResourceType type, String name, String host, AclPermissionType effect) {
        return new AclBinding(
                new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:alice", host, AclOperation.ALL, effect));
    }
}
