package io.millrace.common.metadata;

import io.millrace.proto.storage.v1.DefinitionState;
import java.util.List;
import java.util.Optional;
import org.pcollections.TreePMap;

/**
 * What users define and servers carry out, immutable.
 *
 * @param byKey all of them by kind and name, such as {@code delivery/archive}
 */
public record Definitions(TreePMap<String, DefinitionState> byKey) {

    /** Every server holds all of them in memory. */
    public static final int MAX_OF_A_KIND = 500;

    /** Nothing. */
    public static final Definitions NONE = new Definitions(TreePMap.empty());

    private static String key(String kind, String name) {
        return kind + "/" + name;
    }

    /** Name of the consumer group that carries a definition out, if its kind has one. */
    public static String group(String kind, String name) {
        return kind + "." + name;
    }

    public Optional<DefinitionState> find(String kind, String name) {
        return Optional.ofNullable(byKey.get(key(kind, name)));
    }

    /** All of a kind, by name. */
    public List<DefinitionState> of(String kind) {
        return byKey.values().stream().filter(it -> it.getKind().equals(kind)).toList();
    }

    /** Those that read a stream. */
    public List<DefinitionState> reading(String stream) {
        return byKey.values().stream()
                .filter(it -> it.getStreamName().equals(stream))
                .toList();
    }

    Definitions plus(DefinitionState definition) {
        return new Definitions(byKey.plus(key(definition.getKind(), definition.getName()), definition));
    }

    Definitions minus(String kind, String name) {
        return new Definitions(byKey.minus(key(kind, name)));
    }
}
