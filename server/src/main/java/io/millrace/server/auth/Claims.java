package io.millrace.server.auth;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the claims of a token by the names in the settings. */
final class Claims {
    private Claims() {}

    /** Returns the claim of that name, or else the nested one at that path, such as {@code realm_access.roles}. */
    static @Nullable Object at(Map<?, ?> claims, String path) {
        Object found = claims.get(path);
        // A name can contain dots itself, as kubernetes.io does.
        for (int dot = path.indexOf('.'); found == null && dot >= 0; dot = path.indexOf('.', dot + 1)) {
            if (claims.get(path.substring(0, dot)) instanceof Map<?, ?> inner) {
                found = at(inner, path.substring(dot + 1));
            }
        }
        return found;
    }

    /** Returns the strings of a claim that is a string or a list. */
    static List<String> texts(Map<?, ?> claims, String path) {
        return values(claims, path)
                .filter(String.class::isInstance)
                .map(String.class::cast)
                .toList();
    }

    /** Like {@link #texts}, with numbers and Booleans as JSON writes them. */
    static List<String> scalars(Map<?, ?> claims, String path) {
        return values(claims, path)
                .filter(value -> value instanceof String || value instanceof Number || value instanceof Boolean)
                .map(String::valueOf)
                .toList();
    }

    private static Stream<?> values(Map<?, ?> claims, String path) {
        Object value = at(claims, path);
        return value instanceof Collection<?> several ? several.stream() : Stream.ofNullable(value);
    }
}
