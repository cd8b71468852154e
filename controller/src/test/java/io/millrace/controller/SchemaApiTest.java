package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.limits.Limits;
import io.millrace.proto.api.v1.PutSchemaRequest;
import io.millrace.proto.api.v1.SchemaServiceGrpc;
import io.millrace.proto.api.v1.SchemaSpec;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SchemaApiTest {

    private static String put(ControllerCluster cluster, String columns) {
        return SchemaServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")))
                .putSchema(PutSchemaRequest.newBuilder()
                        .setName("orders")
                        .setSpec(SchemaSpec.newBuilder().setColumns(columns))
                        .build())
                .getSpec()
                .getColumns();
    }

    @Test
    void columnsAreStoredInTheirUsualForm(@TempDir Path directory) throws IOException {
        try (ControllerCluster cluster = new ControllerCluster(directory, Limits.UNLIMITED)) {
            cluster.ready();
            assertThat(put(cluster, "a int, b [float], c map<string,binary>"))
                    .isEqualTo("a int, b [float], c map<text,binary>");
            assertThat(put(cluster, "a [date(days)], b text from key")).isEqualTo("a [date(days)], b text from key");
            assertThat(put(cluster, "t int, T int")).isEqualTo("t int, T int");
        }
    }
}
