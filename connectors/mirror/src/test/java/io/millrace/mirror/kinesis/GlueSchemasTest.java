package io.millrace.mirror.kinesis;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.grpc.MethodDescriptor;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.kinesis.ShardMark.Schemas;
import io.millrace.mirror.kinesis.SourceCursor.SourceRecord;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.testkit.GlueSample;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Neither Glue nor the cluster has a schema. */
class GlueSchemasTest {
    private static final Duration LISTING = Duration.ofMinutes(10);

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final List<String> operations = new ArrayList<>();
    private final List<String> notices = new ArrayList<>();

    private GlueSchemas schemas(String... registries) {
        ClusterCalls cluster = new ClusterCalls(new ClusterCalls.Transport() {
            @Override
            public <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request) {
                throw new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "There is no schema.");
            }

            @Override
            public void pause(Duration time) {}
        });
        return new GlueSchemas(
                new GlueSettings(this::glue, List.of(registries), false, false),
                cluster,
                environment.time(),
                notices::add);
    }

    private JsonNode glue(String operation, Map<String, ?> input) {
        operations.add(operation);
        if (operation.equals("ListSchemas")) {
            environment.skip(LISTING);
        }
        return JsonNodeFactory.instance.objectNode();
    }

    private static void examine(SchemaAudit audit, byte[] data) {
        audit.examine(List.of(new SourceRecord("1", "key", Base64.getEncoder().encodeToString(data), 0)));
    }

    @Test
    void randomDataNeedsNoSchemasUntilItRepeatsAnId() {
        GlueSchemas schemas = schemas();
        SchemaAudit audit = new SchemaAudit(schemas);
        Random random = new Random(1);
        byte[] data = new byte[32];
        // These are the records with that first byte among five million.
        for (int i = 0; i < 20_000; i++) {
            random.nextBytes(data);
            data[0] = 3;
            examine(audit, data);
        }
        schemas.synchronize(true);

        assertThat(operations).isNotEmpty().containsOnly("GetSchemaVersion");
        assertThat(schemas.problems()).isEmpty();
        assertThat(notices).singleElement().asString().contains("count as other binary data");
        assertThat(audit.result(ImportState.getDefaultInstance())).isEqualTo(Schemas.UNUSED);

        for (int i = 0; i < 20; i++) {
            examine(audit, GlueSample.named("avro").plain());
        }
        assertThat(schemas.problems()).isNotEmpty();
        assertThat(audit.result(ImportState.getDefaultInstance())).isEqualTo(Schemas.UNCHECKED);
    }

    @Test
    void aSingleRecordWithoutItsSchemaIsAProblem() {
        GlueSchemas schemas = schemas();
        GlueSample order = GlueSample.named("avro");
        examine(new SchemaAudit(schemas), order.plain());

        assertThat(schemas.problems())
                .first()
                .asString()
                .contains(order.versionId().toString());
    }

    @Test
    void aPromotionDoesNotRepeatALongPassThatHasJustEnded() {
        GlueSchemas schemas = schemas("shop");
        schemas.synchronize(false);
        environment.skip(LISTING.dividedBy(2));
        schemas.synchronize(true);
        assertThat(operations).hasSize(1);

        environment.skip(LISTING);
        schemas.synchronize(false);
        assertThat(operations).hasSize(1);
        schemas.synchronize(true);
        assertThat(operations).hasSize(2);
    }
}
