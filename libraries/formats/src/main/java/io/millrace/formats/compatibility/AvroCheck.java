package io.millrace.formats.compatibility;

import io.millrace.formats.schema.AvroResolution;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.avro.LogicalType;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.Schema.Field;
import org.jspecify.annotations.Nullable;

/**
 * Applies Avro's rules of schema resolution. The library's own check repeats a problem for every path that leads to it, which takes
 * exponential memory, and it ignores logical types.
 */
final class AvroCheck {

    private record Pair(Schema reader, Schema writer, String place) {}

    private final Findings findings;
    private final Deque<Pair> open = new ArrayDeque<>();
    private final IdentityHashMap<Schema, Set<Schema>> seen = new IdentityHashMap<>();

    AvroCheck(Findings findings) {
        this.findings = findings;
    }

    void run(Schema reader, Schema writer) {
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
        } else if (reader.getType() != writer.getType() && !AvroResolution.promotes(reader, writer)) {
            findings.differs("the type of " + place, name(reader), name(writer));
        } else if (isNamed(reader)
                && !hasFullName(reader, writer)
                && !reader.getName().equals(writer.getName())) {
            findings.add("the type " + writer.getFullName() + " is called " + reader.getFullName() + " in "
                    + findings.reader + ", which needs the other name as an alias");
        } else {
            compareContents(reader, writer, place);
            compareLogicalTypes(reader.getLogicalType(), writer.getLogicalType(), place);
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
        List<Field> written = Stream.concat(Stream.of(field.name()), field.aliases().stream())
                .map(writer::getField)
                .filter(Objects::nonNull)
                .toList();
        written.forEach(source -> later(field.schema(), source.schema(), place));
        if (written.isEmpty() && !field.hasDefaultValue()) {
            findings.add(place + " is missing from " + findings.writer + " and has no default in " + findings.reader);
        }
    }

    /** The bytes would be read without an error, but as another amount or time. */
    private void compareLogicalTypes(@Nullable LogicalType reader, @Nullable LogicalType writer, String place) {
        if (reader instanceof LogicalTypes.Decimal r && writer instanceof LogicalTypes.Decimal w) {
            if (r.getScale() != w.getScale()) {
                findings.differs("the scale of " + place, r.getScale(), w.getScale());
            } else if (r.getPrecision() < w.getPrecision()) {
                findings.differs("the precision of " + place, r.getPrecision(), w.getPrecision());
            }
        } else if (reader != null && writer != null && !unit(reader).equals(unit(writer))) {
            findings.differs("the logical type of " + place, reader.getName(), writer.getName());
        }
    }

    private static String unit(LogicalType type) {
        return type.getName().replace("local-", "");
    }

    /** Chooses the branch as a reader does: the same type if there is one, and otherwise the first promotion. */
    private Optional<Schema> branch(Schema union, Schema writer) {
        Integer same = union.getIndexNamed(writer.getFullName());
        if (same != null && union.getTypes().get(same).getType() == writer.getType()) {
            return Optional.of(union.getTypes().get(same));
        }
        findings.step(union.getTypes().size());
        Predicate<Schema> named = branch -> branch.getType() == writer.getType() && isNamed(branch);
        return Stream.<Predicate<Schema>>of(
                        named.and(branch -> hasFullName(branch, writer)),
                        named.and(branch -> branch.getName().equals(writer.getName())),
                        branch -> AvroResolution.promotes(branch, writer))
                .flatMap(matches -> union.getTypes().stream().filter(matches))
                .findFirst();
    }

    private boolean hasFullName(Schema reader, Schema writer) {
        Set<String> aliases = reader.getAliases();
        findings.step(aliases.size());
        return reader.getFullName().equals(writer.getFullName()) || aliases.contains(writer.getFullName());
    }

    private static boolean isNamed(Schema schema) {
        return schema.getType() == Schema.Type.RECORD
                || schema.getType() == Schema.Type.ENUM
                || schema.getType() == Schema.Type.FIXED;
    }

    private static String name(Schema schema) {
        return schema.getType().getName() + (isNamed(schema) ? " " + schema.getName() : "");
    }
}
