package io.millrace.access.policy;

import io.millrace.access.policy.Statement.Actions;
import io.millrace.access.policy.Statement.Effect;
import io.millrace.access.policy.Statement.Resources;
import io.millrace.common.registry.GlueNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Lets a statement that was written for AWS Glue's schema registry apply to a request for one of our schemas, on every port. Glue's actions
 * are finer than ours, so a statement takes one of ours away if it lists any part of it, but grants it only if it lists enough.
 */
final class GlueAliases {

    private static final Pattern SCHEMA =
            Pattern.compile("arn:aws:millrace:([^:]*):([^:]*):schema/(.*)", Pattern.DOTALL);

    /**
     * The actions of Glue that stand for one of ours, in lower case.
     *
     * @param essential those that together grant it
     * @param others those that only take it away
     */
    private record Parts(List<String> essential, List<String> others) {}

    private static final Map<String, Parts> ACTIONS = Map.of(
            "millrace:describeschema",
            new Parts(List.of("glue:getschemaversion"), List.of("glue:getschemabydefinition", "glue:getschema")),
            "millrace:registerschema",
            new Parts(List.of("glue:createschema", "glue:registerschemaversion"), List.of()),
            "millrace:configureschema",
            new Parts(List.of("glue:updateschema"), List.of()),
            "millrace:deleteschema",
            new Parts(List.of("glue:deleteschema", "glue:deleteschemaversions"), List.of("glue:deleteregistry")),
            "millrace:listschemas",
            new Parts(List.of("glue:listschemas"), List.of()));

    private final AccessRequest request;
    private final String action;
    private final String schemaArn;
    private final String registryArn;

    private GlueAliases(AccessRequest request, String action, Matcher arn) {
        this.request = request;
        this.action = action;
        // The name * stands for the schemas of all registries.
        GlueNames.Name name = arn.group(3).equals("*") ? new GlueNames.Name("*", "*") : GlueNames.name(arn.group(3));
        schemaArn = name.schemaArn(arn.group(1), arn.group(2));
        registryArn = name.registryArn(arn.group(1), arn.group(2));
    }

    /** Returns the aliases of a request, or empty if it is not for a schema. */
    static Optional<GlueAliases> of(AccessRequest request, String actionInLowerCase) {
        Matcher arn = SCHEMA.matcher(request.resources().getFirst());
        return arn.matches() ? Optional.of(new GlueAliases(request, actionInLowerCase, arn)) : Optional.empty();
    }

    boolean matchAction(Statement statement) {
        Actions actions = statement.actions();
        Predicate<String> listed = name -> actions.match(name) != actions.inverted();
        Parts parts = ACTIONS.get(action);
        boolean byAlias = parts != null
                && (takesAway(statement, actions.inverted())
                        ? parts.essential().stream().anyMatch(listed)
                                || parts.others().stream().anyMatch(listed)
                        : parts.essential().stream().allMatch(listed));
        return (listed.test(action) || byAlias) != actions.inverted();
    }

    /** At Amazon, a policy lists a registry together with some of its schemas, so that ARN alone grants nothing. */
    boolean matchResource(Statement statement) {
        Resources resources = statement.resources();
        List<String> names = new ArrayList<>(request.resources());
        names.add(schemaArn);
        if (takesAway(statement, resources.inverted())) {
            names.add(registryArn);
        }
        return resources.match(
                new AccessRequest(request.principal(), request.action(), names, request.context(), request.acl()));
    }

    private static boolean takesAway(Statement statement, boolean inverted) {
        return (statement.effect() == Effect.DENY) != inverted;
    }
}
