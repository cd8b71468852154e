package io.millrace.access.policy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/** The claims that the tokens of an issuer must have. Each claim must match one of its patterns. Immutable. */
public final class RequiredClaims {

    private final Map<String, List<Glob>> patterns;

    private RequiredClaims(Map<String, List<Glob>> patterns) {
        this.patterns = patterns;
    }

    /**
     * Reads entries of the form {@code CLAIM=PATTERN}, whose patterns have the wildcards of policies.
     *
     * @throws IllegalArgumentException that names the invalid entry
     */
    public static RequiredClaims parse(List<String> entries) {
        Map<String, List<Glob>> patterns = new TreeMap<>();
        for (String entry : entries) {
            String[] parts = entry.split("=", 2);
            if (parts.length < 2 || parts[0].isBlank() || parts[1].isBlank()) {
                throw new IllegalArgumentException(
                        "has the element '" + entry + "'; write CLAIM=VALUE, such as repository_owner=acme");
            }
            patterns.computeIfAbsent(parts[0].strip(), claim -> new ArrayList<>())
                    .add(Glob.of(parts[1].strip()));
        }
        return new RequiredClaims(patterns);
    }

    /**
     * Returns the first claim that has no accepted value.
     *
     * @param values the values of a token's claim by its name
     */
    public Optional<String> unmet(Function<String, List<String>> values) {
        return patterns.entrySet().stream()
                .filter(claim -> values.apply(claim.getKey()).stream()
                        .noneMatch(value -> claim.getValue().stream().anyMatch(pattern -> pattern.matches(value))))
                .map(Map.Entry::getKey)
                .findFirst();
    }
}
