package io.millrace.formats.compatibility;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.apache.avro.Schema.Field;

/** The aliases of a reader. Avro first renames all of the writer's types and fields by them, even those that the reader then skips. */
final class AvroAliases {

    /** The reader's types by their aliases, and by those of their names that are no alias. */
    private final Map<String, Schema> readers = new HashMap<>();

    AvroAliases(Schema reader) {
        for (Schema type : types(reader)) {
            if (AvroCheck.isNamed(type)) {
                readers.putIfAbsent(type.getFullName(), type);
                type.getAliases().forEach(alias -> readers.put(alias, type));
            }
        }
    }

    /** Returns the full name that a writer's type gets. */
    String renamed(Schema writer) {
        return (AvroCheck.isNamed(writer) ? readers.getOrDefault(writer.getFullName(), writer) : writer).getFullName();
    }

    /** Returns the writer's fields that have the name of a reader's field, or one of its aliases. */
    static List<Field> sources(Field field, Schema writer) {
        return Stream.concat(Stream.of(field.name()), field.aliases().stream())
                .distinct()
                .flatMap(name -> Stream.ofNullable(writer.getField(name)))
                .toList();
    }

    /** Reports the aliases that would leave the writer's schema with one name twice, or take a field away from its namesake. */
    void findClashes(Schema writer, Findings findings) {
        for (Schema type : types(writer)) {
            Set<String> taken = new HashSet<>();
            Schema reader = readers.get(type.getFullName());
            if (type.isUnion()) {
                type.getTypes().stream()
                        .map(this::renamed)
                        .filter(name -> !taken.add(name))
                        .forEach(name -> findings.add("an alias of " + name + " in " + findings.reader
                                + " gives two branches of a union the same name"));
            } else if (reader != null && type.getType() == Schema.Type.RECORD && reader.getType() == type.getType()) {
                for (Field field : reader.getFields()) {
                    findings.step(1 + field.aliases().size());
                    List<Field> sources = sources(field, type);
                    sources.stream()
                            .filter(source -> !taken.add(source.name()) || sources.size() > 1)
                            .forEach(source -> findings.add("the aliases of " + reader.getName() + " in "
                                    + findings.reader + " make its field " + source.name()
                                    + " ambiguous, so remove one"));
                }
            }
        }
    }

    private static List<Schema> types(Schema root) {
        List<Schema> types = new ArrayList<>();
        Set<Schema> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        for (Deque<Schema> open = new ArrayDeque<>(List.of(root)); !open.isEmpty(); ) {
            Schema type = open.removeFirst();
            if (seen.add(type)) {
                types.add(type);
                switch (type.getType()) {
                    case RECORD -> type.getFields().forEach(field -> open.add(field.schema()));
                    case UNION -> open.addAll(type.getTypes());
                    case ARRAY -> open.add(type.getElementType());
                    case MAP -> open.add(type.getValueType());
                    default -> {}
                }
            }
        }
        return types;
    }
}
