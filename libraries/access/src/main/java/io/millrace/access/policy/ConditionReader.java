package io.millrace.access.policy;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.access.policy.Condition.Quantifier;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Reads the Condition element of a statement. */
final class ConditionReader {

    /**
     * What a name such as {@code ForAnyValue:StringLikeIfExists} says.
     *
     * @param ifExists holds in requests without the key
     */
    private record Comparison(Quantifier quantifier, Operator operator, boolean ifExists) {

        boolean whenMissing() {
            return switch (quantifier) {
                case ONE -> ifExists || operator.inverted();
                // IfExists changes neither: of no values there is none that passes, and none that fails.
                case ANY -> false;
                case ALL -> true;
            };
        }
    }

    private static final String NULL = "Null";
    private static final Map<String, Comparison> COMPARISONS = comparisons();

    private final Place place;
    private final PolicyVersion version;

    ConditionReader(Place place, PolicyVersion version) {
        this.place = place;
        this.version = version;
    }

    private static Map<String, Comparison> comparisons() {
        Map<String, Comparison> all = new LinkedHashMap<>();
        for (Operator operator : Operator.ALL) {
            add(all, "", Quantifier.ONE, operator);
            add(all, "ForAnyValue:", Quantifier.ANY, operator);
            add(all, "ForAllValues:", Quantifier.ALL, operator);
        }
        return all;
    }

    private static void add(Map<String, Comparison> all, String prefix, Quantifier quantifier, Operator operator) {
        all.put(prefix + operator.name(), new Comparison(quantifier, operator, false));
        all.put(prefix + operator.name() + "IfExists", new Comparison(quantifier, operator, true));
    }

    /** @throws io.millrace.common.error.MillraceException INVALID_ARGUMENT */
    List<Condition> read(JsonNode element) {
        List<Condition> conditions = new ArrayList<>();
        for (Map.Entry<String, JsonNode> entry : Json.object(place, element)) {
            String operator = entry.getKey();
            if (!operator.equals(NULL) && !COMPARISONS.containsKey(operator)) {
                throw unknown(operator);
            }
            Place there = place.element(operator);
            for (Map.Entry<String, JsonNode> key : Json.object(there, entry.getValue())) {
                conditions.add(read(there, operator, key));
            }
        }
        return List.copyOf(conditions);
    }

    private Condition read(Place there, String operator, Map.Entry<String, JsonNode> compared) {
        String key = compared.getKey().toLowerCase(Locale.ROOT);
        if (!key.contains(":")) {
            throw there.refuse(Place.quote(compared.getKey())
                    + " is not a condition key; a key begins with its service or with aws:, as in aws:SourceIp.");
        }
        Place values = there.element(compared.getKey());
        List<String> texts = Json.scalars(values, compared.getValue());
        Comparison comparison = COMPARISONS.get(operator);
        if (comparison == null) {
            return presence(values, key, texts);
        }
        if (comparison.quantifier() == Quantifier.ONE
                && (key.equals(ConditionKeys.TAG_KEYS) || key.equals(ConditionKeys.DESTINATIONS))) {
            throw there.refuse("a request may have several values for " + compared.getKey() + "; write 'ForAnyValue:"
                    + operator + "' or 'ForAllValues:" + operator + "'.");
        }
        return new Condition(
                key,
                comparison.quantifier(),
                comparison.operator().inverted(),
                comparison.whenMissing(),
                texts.stream()
                        .map(text -> comparison.operator().values().read(values, text, version))
                        .toList());
    }

    /** The operator Null: with {@code true} it asks that the request has no such key, with {@code false} that it has one. */
    private static Condition presence(Place values, String key, List<String> texts) {
        List<Boolean> absent =
                texts.stream().map(text -> Operator.parseTruth(values, text)).toList();
        boolean whenThere = absent.contains(false);
        return new Condition(key, Quantifier.ANY, false, absent.contains(true), List.of((value, request) -> whenThere));
    }

    private RuntimeException unknown(String operator) {
        return place.refuse(Place.quote(operator) + " is not a condition operator; "
                + COMPARISONS.keySet().stream()
                        .filter(operator::equalsIgnoreCase)
                        .findFirst()
                        .map(meant -> "names are case-sensitive, so write '" + meant + "'.")
                        .orElse("the operators are "
                                + String.join(
                                        ", ",
                                        Operator.ALL.stream()
                                                .map(Operator::name)
                                                .toList())
                                + " and Null. All except Null accept the prefix"
                                + " ForAnyValue: or ForAllValues: and the suffix IfExists."));
    }
}
