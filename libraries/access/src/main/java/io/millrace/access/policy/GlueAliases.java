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
 * are finer than ours, so a statement takes one of ours away if it lists any part of it, but grants it only if it lists enough. It grants
 * only what the serializers need, because policies often have {@code glue:*} for the sake of the data catalog.
 */
final class GlueAliases {

    private static final Pattern SCHEMA =
            Pattern.compile("arn:aws:millrace:([^:]*):([^:]*):schema/(.*)", Pattern.DOTALL);

    /**
     * The actions of Glue that stand for one of ours, in lower case.
     *
     * @param essential those that together grant it, or none if Glue's names never do
     * @param others those that only take it away
     */
    private record Parts(List<String> essential, List<String> others) {

        static final Parts NONE = new Parts(List.of(), List.of());

        boolean canGrant() {
            return !essential.isEmpty();
        }
    }

    private static final Map<String, Parts> ACTIONS = Map.of(
            "millrace:describeschema",
            new Parts(List.of("glue:getschemaversion"), List.of("glue:getschemabydefinition", "glue:getschema")),
            "millrace:registerschema",
            new Parts(List.of("glue:createschema", "glue:registerschemaversion"), List.of()),
            "millrace:configureschema",
            new Parts(List.of(), List.of("glue:updateschema")),
            "millrace:deleteschema",
            new Parts(List.of(), List.of("glue:deleteschema", "glue:deleteschemaversions")),
            "millrace:listschemas",
            new Parts(List.of(), List.of("glue:listschemas")));

    private final AccessRequest request;
    private final String action;
    private final Parts parts;
    private final String schemaArn;
    private final String registryArn;

    private GlueAliases(AccessRequest request, String action, Matcher arn) {
        this.request = request;
        this.action = action;
        parts = ACTIONS.getOrDefault(action, Parts.NONE);
        // The name * stands for the schemas of all registries.
        GlueNames.Name name = arn.group(3).equals("*") ? new GlueNames.Name("*", "*") : GlueNames.name(arn.group(3));
        schemaArn = name.schemaArn(arn.group(1), arn.group(2));
        registryArn = name.registryArn(arn.group(1), arn.group(2));
    }

    /** Returns the aliases of a request, or empty if it is not for a schema. */
    static Optional<GlueAliases> of(AccessRequest request, String actionInLowerCase) {
        String resource = request.resources().getFirst();
        // Most requests are for streams, and should not pay for the pattern.
        if (!resource.contains(":schema/")) {
            return Optional.empty();
        }
        Matcher arn = SCHEMA.matcher(resource);
        return arn.matches() ? Optional.of(new GlueAliases(request, actionInLowerCase, arn)) : Optional.empty();
    }

    boolean matchAction(Statement statement) {
        Actions actions = statement.actions();
        Predicate<String> listed = name -> actions.match(name) != actions.inverted();
        boolean byAlias = takesAway(statement, actions.inverted())
                ? parts.essential().stream().anyMatch(listed)
                        || parts.others().stream().anyMatch(listed)
                : parts.canGrant() && parts.essential().stream().allMatch(listed);
        return (listed.test(action) || byAlias) != actions.inverted();
    }

    /** At Amazon, a policy lists a registry together with some of its schemas, so that ARN alone grants nothing. */
    boolean matchResource(Statement statement) {
        Resources resources = statement.resources();
        List<String> names = new ArrayList<>(request.resources());
        if (takesAway(statement, resources.inverted())) {
            names.addAll(List.of(schemaArn, registryArn));
        } else if (parts.canGrant()) {
            names.add(schemaArn);
        }
        return resources.match(
                new AccessRequest(request.principal(), request.action(), names, request.context(), request.acl()));
    }

    private static boolean takesAway(Statement statement, boolean inverted) {
        return (statement.effect() == Effect.DENY) != inverted;
    }
}
