package io.millrace.formats.compatibility;

import io.millrace.common.schema.TimeType;
import io.millrace.formats.schema.AvroMeaning;
import io.millrace.formats.schema.AvroResolution;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.avro.Schema;
import org.apache.avro.Schema.Field;

/**
 * Applies Avro's rules of schema resolution. The library's own check repeats a problem for every path that leads to it, which takes
 * exponential memory, and it ignores logical types.
 */
final class AvroCheck {

    private record Pair(Schema reader, Schema writer, String place) {}

    private final Findings findings;
    private final Deque<Pair> open = new ArrayDeque<>();
    private final IdentityHashMap<Schema, Set<Schema>> seen = new IdentityHashMap<>();
    private final AvroAliases aliases;

    private AvroCheck(Findings findings, AvroAliases aliases) {
        this.findings = findings;
        this.aliases = aliases;
    }

    static void run(Schema reader, Schema writer, Findings findings) {
        AvroAliases aliases = new AvroAliases(reader);
        aliases.findClashes(writer, findings);
        new AvroCheck(findings, aliases).walk(reader, writer);
    }

    private void walk(Schema reader, Schema writer) {
        open.add(new Pair(reader, writer, "the value"));
        while (!open.isEmpty()) {
            Pair pair = open.removeFirst();
            findings.step(1);
            if (seen.computeIfAbsent(pair.reader(), it -> Collections.newSetFromMap(new IdentityHashMap<>(2)))
                    .add(pair.writer())) {
                compare(pair.reader(), pair.writer(), pair.place());
            }
        }
    }

    private void later(Schema reader, Schema writer, String place) {
        findings.step(10);
        open.add(new Pair(reader, writer, place));
    }

    private void compare(Schema reader, Schema writer, String place) {
        if (writer.isUnion()) {
            writer.getTypes().forEach(branch -> later(reader, branch, place));
        } else if (reader.isUnion()) {
            branch(reader, writer)
                    .ifPresentOrElse(
                            branch -> later(branch, writer, place),
                            () -> findings.add(place + " can be " + name(writer) + " in " + findings.writer
                                    + ", but its union in " + findings.reader + " lacks that type"));
        } else if (reader.getType() != writer.getType() && !promotes(reader, writer)) {
            findings.differs("the type of " + place, name(reader), name(writer));
        } else if (!aliases.renamed(writer).equals(writer.getFullName()) && !hasFullName(reader, writer)) {
            findings.add("the type " + writer.getFullName() + " of " + place + " would be read as "
                    + aliases.renamed(writer) + ", which has that name as an alias in " + findings.reader);
        } else if (isNamed(reader)
                && !hasFullName(reader, writer)
                && !reader.getName().equals(writer.getName())) {
            findings.add("the type " + writer.getFullName() + " is called " + reader.getFullName() + " in "
                    + findings.reader + ", which needs the other name as an alias");
        } else {
            compareContents(reader, writer, place);
            compareMeanings(reader, writer, place);
        }
    }

    private void compareContents(Schema reader, Schema writer, String place) {
        switch (reader.getType()) {
            case RECORD -> reader.getFields().forEach(field -> compareField(reader, field, writer));
            case ARRAY -> later(reader.getElementType(), writer.getElementType(), "an item of " + place);
            case MAP -> later(reader.getValueType(), writer.getValueType(), "a value of " + place);
            case FIXED -> {
                if (reader.getFixedSize() != writer.getFixedSize()) {
                    findings.differs("the size of " + reader.getName(), reader.getFixedSize(), writer.getFixedSize());
                }
            }
            case ENUM -> {
                findings.step(writer.getEnumSymbols().size());
                String missing = writer.getEnumSymbols().stream()
                        .filter(symbol -> !reader.hasEnumSymbol(symbol))
                        .collect(Collectors.joining(", "));
                if (!missing.isEmpty() && reader.getEnumDefault() == null) {
                    findings.add("enum " + reader.getName() + " in " + findings.reader + " has no default and lacks "
                            + missing);
                }
            }
            default -> {}
        }
    }

    private void compareField(Schema reader, Field field, Schema writer) {
        findings.step(1 + field.aliases().size());
        String place = "field " + reader.getName() + "." + field.name();
        List<Field> written = AvroAliases.sources(field, writer);
        if (!written.isEmpty() && writer.getField(field.name()) == null && !hasFullName(reader, writer)) {
            findings.add("the alias of " + place + " applies only if " + reader.getFullName() + " has the alias "
                    + writer.getFullName());
        }
        written.forEach(source -> later(field.schema(), source.schema(), place));
        if (written.isEmpty() && !field.hasDefaultValue()) {
            findings.add(place + " is missing from " + findings.writer + " and has no default in " + findings.reader);
        }
    }

    /** The bytes would be read without an error, but as another amount or time. */
    private void compareMeanings(Schema reader, Schema writer, String place) {
        AvroMeaning read = AvroMeaning.of(reader);
        AvroMeaning written = AvroMeaning.of(writer);
        if (read.kind() == AvroMeaning.Kind.DECIMAL && written.kind() == AvroMeaning.Kind.DECIMAL) {
            if (read.scale() != written.scale()) {
                findings.differs("the scale of " + place, read.scale(), written.scale());
            } else if (read.precision() != 0 && read.precision() < written.precision()) {
                findings.differs("the precision of " + place, read.precision(), written.precision());
            }
        } else if (read.kind() == AvroMeaning.Kind.DECIMAL && writer.getType() == Schema.Type.STRING) {
            findings.differs("the type of " + place, "decimal", "string");
        } else if (!unit(reader).isEmpty()
                && !unit(writer).isEmpty()
                && !unit(reader).equals(unit(writer))) {
            findings.differs("the logical type of " + place, unit(reader), unit(writer));
        }
    }

    /** Returns what a type counts, whether Avro or Kafka Connect declares it, or an empty string. Time zones make no difference. */
    private static String unit(Schema type) {
        AvroMeaning meaning = AvroMeaning.of(type);
        TimeType time = meaning.time();
        if (time != null) {
            return (time.kind().name().replaceFirst(".*_", "") + "-"
                            + time.unit().name())
                    .toLowerCase(Locale.ROOT);
        } else if (meaning.kind() == AvroMeaning.Kind.DECIMAL) {
            return "decimal";
        }
        return type.getLogicalType() == null ? "" : type.getLogicalType().getName();
    }

    /** Avro also promotes bytes to strings, but not all bytes are text. */
    private static boolean promotes(Schema reader, Schema writer) {
        return writer.getType() != Schema.Type.BYTES && AvroResolution.promotes(reader, writer);
    }

    /**
     * Chooses the branch as a reader does: the same type if there is one, then a record of another namespace, and otherwise the first
     * promotion.
     */
    private Optional<Schema> branch(Schema union, Schema writer) {
        Integer same = union.getIndexNamed(aliases.renamed(writer));
        if (same != null && union.getTypes().get(same).getType() == writer.getType()) {
            return Optional.of(union.getTypes().get(same));
        }
        findings.step(union.getTypes().size());
        return union.getTypes().stream()
                .filter(branch -> writer.getType() == Schema.Type.RECORD
                        ? branch.getType() == Schema.Type.RECORD
                                && branch.getName().equals(writer.getName())
                        : promotes(branch, writer))
                .findFirst();
    }

    private boolean hasFullName(Schema reader, Schema writer) {
        return reader.getFullName().equals(aliases.renamed(writer));
    }

    static boolean isNamed(Schema schema) {
        return schema.getType() == Schema.Type.RECORD
                || schema.getType() == Schema.Type.ENUM
                || schema.getType() == Schema.Type.FIXED;
    }

    private static String name(Schema schema) {
        return schema.getType().getName() + (isNamed(schema) ? " " + schema.getFullName() : "");
    }
}
