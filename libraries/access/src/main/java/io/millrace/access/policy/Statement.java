package io.millrace.access.policy;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A compiled statement. It matches a request when each of its elements does.
 *
 * @param label its Sid, or its number from 1 where it has none
 * @param principals null in policies of principals
 */
record Statement(
        String label,
        Effect effect,
        @Nullable Principals principals,
        Actions actions,
        Resources resources,
        Conditions conditions) {

    enum Effect {
        ALLOW,
        DENY
    }

    /**
     * Action or NotAction.
     *
     * @param patterns in lower case
     */
    record Actions(boolean inverted, List<Glob> patterns) {

        boolean match(String actionInLowerCase) {
            for (Glob pattern : patterns) {
                if (pattern.matches(actionInLowerCase)) {
                    return !inverted;
                }
            }
            return inverted;
        }

        /** Returns whether the action is listed with its service. Neither NotAction nor a lone {@code *} does that. */
        boolean name(String actionInLowerCase) {
            return !inverted
                    && patterns.stream()
                            .anyMatch(pattern -> pattern.matches(actionInLowerCase) && !pattern.matches(""));
        }
    }

    /**
     * Resource or NotResource.
     *
     * @param byParts for the patterns that must also match part by part, the same as an ARN
     * @param readContext whether a pattern has a variable that differs between requests of a principal
     */
    record Resources(
            boolean inverted, List<Template> patterns, Map<Template, ArnTemplate> byParts, boolean readContext) {

        Resources(boolean inverted, List<Template> patterns, Map<Template, ArnTemplate> byParts) {
            this(inverted, patterns, byParts, patterns.stream().anyMatch(Template::readsContext));
        }

        boolean match(AccessRequest request) {
            for (Template pattern : patterns) {
                ArnTemplate parts = byParts.get(pattern);
                for (String name : request.resources()) {
                    if (pattern.matches(name, request) && (parts == null || parts.matches(name, request))) {
                        return !inverted;
                    }
                }
            }
            return inverted;
        }
    }

    /**
     * Condition; no condition holds always.
     *
     * @param readContext whether one may hold for one request of a principal and not for another
     */
    record Conditions(List<Condition> all, boolean readContext) {

        Conditions(List<Condition> all) {
            this(all, all.stream().anyMatch(Condition::readsContext));
        }

        boolean hold(AccessRequest request, boolean denies) {
            for (Condition condition : all) {
                if (!condition.holds(request, denies)) {
                    return false;
                }
            }
            return true;
        }
    }

    /** Condition keys that its conditions and variables name, in lower case. */
    Stream<String> keys() {
        return Stream.concat(
                resources.patterns().stream().flatMap(Template::variables),
                conditions.all().stream().flatMap(Condition::keys));
    }

    /** Whether it may match one request of a principal and not another with the same action and resource. */
    boolean readsContext() {
        return conditions.readContext() || resources.readContext();
    }
}
