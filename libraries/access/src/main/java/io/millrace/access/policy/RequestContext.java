package io.millrace.access.policy;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * What is known of a request beside who asks for what: values by condition key. It is asked only for keys that a policy reads, so that
 * a request whose policies have no conditions costs nothing.
 */
@FunctionalInterface
public interface RequestContext {

    /** Nothing is known. */
    RequestContext NONE = key -> List.of();

    /**
     * Values of a key.
     *
     * @param key in lower case, tag keys too: {@code aws:sourceip}, {@code aws:requesttag/team}
     * @return empty when the request has no such key
     */
    List<String> values(String key);

    /** Of a map whose keys are in any letter case. */
    static RequestContext of(Map<String, List<String>> values) {
        Map<String, List<String>> byKey = values.entrySet().stream()
                .collect(Collectors.toUnmodifiableMap(
                        entry -> entry.getKey().toLowerCase(Locale.ROOT), entry -> List.copyOf(entry.getValue())));
        return key -> byKey.getOrDefault(key, List.of());
    }
}
