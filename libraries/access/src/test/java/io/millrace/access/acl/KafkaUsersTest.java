package io.millrace.access.acl;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.auth.Callers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KafkaUsersTest {
    @ParameterizedTest
    @ValueSource(strings = {"alice", "team/app", "shop:orders", "svc$", "Order Service", "auth0|7", "OU=shop", "Admin"})
    void aNameIsThatOfAUser(String name) {
        assertThat(KafkaUsers.user(name)).hasValue("user/" + name);
        assertThat(KafkaUsers.nameOf("user/" + name)).isEqualTo(name);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "*",
                "team*",
                " alice",
                "alice ",
                "a\nb",
                "ANONYMOUS",
                "kafka/admin",
                "user/admin",
                "role/reader",
                "group/ops",
                "certificate/app",
                "oidc/login.example.com/alice",
                "CN=app",
                "OU=prod,CN=app",
                "spiffe://example.com/shop",
                "urn:uuid:7",
                "ARN:aws:iam::000000000000:role/reader"
            })
    void aNameThatCouldMeanSomebodyElseIsRejected(String name) {
        assertThat(KafkaUsers.user(name)).isEmpty();
    }

    @Test
    void kafkasAdminIsNotTheAdministrator() {
        assertThat(KafkaUsers.user("admin")).hasValue("user/kafka/admin");
        assertThat(KafkaUsers.nameOf(Callers.KAFKA_ADMIN)).isEqualTo("admin");
        assertThat(Callers.namesake(Callers.KAFKA_ADMIN)).hasValue(Callers.ADMIN);
        assertThat(Callers.namesake(Callers.ADMIN)).isEmpty();
    }

    @Test
    void aNameWithAColonStillMeansACertificateInAcls() {
        assertThat(KafkaUsers.identity("shop:orders")).hasValue("certificate/shop:orders");
        assertThat(Callers.namesake("user/shop:orders")).hasValue("certificate/shop:orders");
        assertThat(Callers.namesake("user/team/app")).isEmpty();
    }
}
