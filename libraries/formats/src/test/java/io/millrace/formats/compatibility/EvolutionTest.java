package io.millrace.formats.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.SchemaParser;
import io.millrace.testkit.Seeds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** If a mutation of a generated schema is accepted as backward compatible, old records stay valid and keep their meaning. */
class EvolutionTest {

    private static final int MUTATIONS = 12;

    @Test
    void protobuf() {
        explore(new ProtobufEvolution());
    }

    @Test
    void avro() {
        explore(new AvroEvolution());
    }

    @Test
    void json() {
        explore(new JsonEvolution());
    }

    private static <R> void explore(Evolution<R> format) {
        int seeds = Seeds.count("evolution.seeds", 200, 600);
        List<String> faults = new ArrayList<>();
        int accepted = 0;
        for (int i = 0; i < seeds; i++) {
            int seed = Seeds.shifted(i);
            Random random = new Random(seed);
            Evolution.Choices choices = new Evolution.Choices(random);
            String before = format.schema(choices);
            ParsedSchema writer = parse(format, before);
            List<R> records = format.records(writer, random);
            for (int j = 0; j < MUTATIONS && !records.isEmpty(); j++) {
                String after = format.schema(choices.mutated());
                if (after.equals(before)) {
                    continue;
                }
                ParsedSchema reader = parse(format, after);
                if (Compatibility.problems(new Side("new", reader), new Side("old", writer))
                        .isEmpty()) {
                    accepted++;
                    records.stream()
                            .flatMap(record -> format.harm(record, writer, reader).stream())
                            .findFirst()
                            .ifPresent(harm ->
                                    faults.add("%nseed %d: %s%n old %s%n new %s".formatted(seed, harm, before, after)));
                }
            }
        }
        assertThat(faults.stream()
                        .sorted(Comparator.comparing(String::length))
                        .limit(Integer.getInteger("evolution.shown", 5))
                        .toList())
                .as("the shortest of %d faults in %d accepted changes", faults.size(), accepted)
                .isEmpty();
        assertThat(accepted).as("accepted changes").isGreaterThan(2 * seeds);
    }

    private static ParsedSchema parse(Evolution<?> format, String text) {
        return SchemaParser.parseExisting(format.type(), text.replace('\'', '"'), Map.of());
    }
}
