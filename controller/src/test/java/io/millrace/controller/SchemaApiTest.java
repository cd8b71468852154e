package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Limits;
import io.millrace.proto.api.v1.FinalizeUpgradeRequest;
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
    void newColumnTypesAreStoredOnlyAfterTheUpgradeIsFinalized(@TempDir Path directory) throws IOException {
        try (ControllerCluster cluster = new ControllerCluster(directory, Limits.UNLIMITED)) {
            cluster.madeAtLevel(FeatureLevels.FIREHOSE_LAYOUT - 1).ready();
            assertThat(put(cluster, "a int, b [float]")).isEqualTo("a integer, b [double]");
            for (String columns : new String[] {
                "a {b binary}", "a [map<text,text>]", "a [date(days)]", "a text from key", "t int, T int"
            }) {
                assertThat(GrpcErrors.fromStatus(catchThrowable(() -> put(cluster, columns))))
                        .returns(ErrorCode.RESOURCE_IN_USE, MillraceException::code)
                        .hasMessageContaining("millrace cluster finalize-upgrade");
            }

            var unused = cluster.operations(1).finalizeUpgrade(FinalizeUpgradeRequest.getDefaultInstance());
            assertThat(put(cluster, "a int, b [float], c map<string,binary>"))
                    .isEqualTo("a int, b [float], c map<text,binary>");
            assertThat(put(cluster, "a [date(days)], b text from key")).isEqualTo("a [date(days)], b text from key");
            assertThat(put(cluster, "t int, T int")).isEqualTo("t int, T int");
        }
    }
}
