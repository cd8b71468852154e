package io.millrace.mirror.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.mirror.migration.Finding;
import io.millrace.proto.api.v1.ClientQuota;
import io.millrace.proto.api.v1.DescribeQuotasResponse;
import io.millrace.proto.api.v1.Quota;
import java.util.Collections;
import java.util.Map;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.Test;

class QuotaPlanTest {

    private static final Map<String, Double> BOTH = Map.of("producer_byte_rate", 7.0, "consumer_byte_rate", 8.0);

    @Test
    void aRateThatTheClusterHasIsKept() {
        var own = DescribeQuotasResponse.newBuilder()
                .addQuotas(Quota.newBuilder().setUser("user/shop").setWriteBytesPerSecond(1))
                .addClientQuotas(ClientQuota.newBuilder()
                        .setClientId("app")
                        .setWriteBytesPerSecond(7)
                        .setReadBytesPerSecond(8))
                .build();

        QuotaPlan plan = QuotaPlan.of(Map.of(entity("user", "shop"), BOTH, entity("client-id", "app"), BOTH), own);

        assertThat(plan.changes())
                .map(QuotaPlan.Change::ofUser)
                .containsExactly(Quota.newBuilder()
                        .setUser("shop")
                        .setReadBytesPerSecond(8)
                        .build());
        assertThat(plan.findings())
                .map(Finding::text)
                .singleElement()
                .asString()
                .contains("producer_byte_rate of user shop", "have 1 here");
    }

    @Test
    void defaultsStayApartAndTheRestIsNamed() {
        QuotaPlan plan = QuotaPlan.of(
                Map.of(
                        entity("user", null), BOTH,
                        entity("client-id", null), BOTH,
                        entity("ip", "10.0.0.1"), Map.of("connection_creation_rate", 5.0),
                        entity("user", "CN=app,OU=a"), Map.of("producer_byte_rate", 1.0),
                        entity("user", "CN=app,OU=b"), Map.of("producer_byte_rate", 2.0)),
                DescribeQuotasResponse.getDefaultInstance());

        assertThat(plan.changes())
                .map(change -> change.name() + " " + change.hasClient())
                .containsExactly("the default client-id true", "the default user false", "user CN=app,OU=a false");
        assertThat(plan.findings())
                .map(finding -> finding.text().replaceFirst(" is not copied.*", ""))
                .containsExactly(
                        "The quota connection_creation_rate of ip 10.0.0.1",
                        "The quota producer_byte_rate of user CN=app,OU=b");
    }

    private static ClientQuotaEntity entity(String type, String name) {
        return new ClientQuotaEntity(Collections.singletonMap(type, name));
    }
}
