package io.millrace.delivery.destination.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.RecordFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class PostgresDestinationTest {

    private static List<String> checkedKey(String... key) {
        DeliverySpec.Builder spec = DeliverySpec.newBuilder().setFormat(RecordFormat.FORMAT_JSON);
        spec.getHttpBuilder().setUrl("postgresql://db.example.com/shop");
        spec.getHttpBuilder().getPostgresBuilder().setName("t").setUser("u").addAllKeyColumns(List.of(key));
        spec.getHttpBuilder().getFailedBuilder().setBucket("failed").getNamesBuilder();
        return new PostgresDestination()
                .checked("d", spec.build())
                .getHttp()
                .getPostgres()
                .getKeyColumnsList();
    }

    @Test
    void aKeyIsOptionalAndKeepsItsOrder() {
        assertThat(checkedKey()).isEmpty();
        assertThat(checkedKey("shop", "id")).containsExactly("shop", "id");
    }

    @Test
    void aKeyHasDifferentNames() {
        assertThatThrownBy(() -> checkedKey("id", "id")).hasMessageContaining("different names");
        assertThatThrownBy(() -> checkedKey("id", "")).hasMessageContaining("different names");
    }
}
