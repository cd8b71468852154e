package io.millrace.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.formats.registry.Registry;
import io.millrace.formats.schema.SchemaType;
import io.millrace.proto.api.v1.Decoding;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.Registries;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class DeliveryDecodingTest {
    private record OneSchema(Optional<Entry> entry) implements Registry {
        @Override
        public Optional<Entry> byId(int id) {
            return entry;
        }

        @Override
        public Optional<Entry> byGuid(UUID guid) {
            return entry;
        }

        @Override
        public Optional<Entry> version(String subject, int version) {
            return entry;
        }

        @Override
        public Optional<Entry> latest(String subject) {
            return entry;
        }
    }

    @Test
    void filesGetAllColumnsOfAWideSubject() {
        String properties =
                new Random(1).longs(600).mapToObj("\"c%x\":{}"::formatted).collect(Collectors.joining(","));
        Registry registry = new OneSchema(Optional.of(
                new Registry.Entry(1, SchemaType.JSON, "{\"properties\":{" + properties + "}}", List.of())));
        DeliverySpec spec = DeliverySpec.newBuilder()
                .setSchemaName("wide")
                .setDecoding(Decoding.getDefaultInstance())
                .setObject(ObjectDestination.getDefaultInstance())
                .build();
        SimulatedEnvironment environment = new SimulatedEnvironment(1);
        try (Registries registries = new Registries(List.of(), registry, environment)) {
            DeliveryDecoding decoding = new DeliveryDecoding(
                    Delivery.newBuilder().setSpec(spec).build(),
                    registries.open(spec.getDecoding()),
                    environment.time());
            assertThat(decoding.revision(Runnable::run)).isEmpty();
            assertThat(decoding.revision(Runnable::run).orElseThrow().columns()).hasSize(600);
            assertThat(decoding.stall()).isEmpty();
        }
    }
}
