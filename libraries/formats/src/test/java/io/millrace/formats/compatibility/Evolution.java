package io.millrace.formats.compatibility;

import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.SchemaType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/** Generates the schemas and records of one format, and lets its library judge them. */
interface Evolution<R> {

    SchemaType type();

    /** Single quotes stand for double ones. */
    String schema(Choices choices);

    List<R> records(ParsedSchema writer, Random random);

    /** Says how a record is invalid for the reader, or has another meaning. */
    Optional<String> harm(R record, ParsedSchema writer, ParsedSchema reader);

    /** The decisions that make a schema. Each has a key, so that changing one leaves the rest of the schema as it was. */
    final class Choices {
        private final Random random;
        private final Map<String, Integer> made = new HashMap<>();
        private final List<String> used = new ArrayList<>();

        Choices(Random random) {
            this.random = random;
        }

        int number(String key, int bound) {
            used.add(key);
            return made.computeIfAbsent(key, it -> random.nextInt(1 << 20)) % bound;
        }

        String pick(String key, String... options) {
            return options[number(key, options.length)];
        }

        /** Returns the same decisions, except for one or two. */
        Choices mutated() {
            Choices next = new Choices(random);
            next.made.putAll(made);
            for (int i = random.nextInt(2); i < 2; i++) {
                next.made.remove(used.get(random.nextInt(used.size())));
            }
            return next;
        }
    }
}
