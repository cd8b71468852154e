package io.millrace.access.policy;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.access.policy.Statement.Actions;
import io.millrace.access.policy.Statement.Conditions;
import io.millrace.access.policy.Statement.Effect;
import io.millrace.access.policy.Statement.Resources;
import io.millrace.common.text.TextEncoding;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads documents of one type. */
final class DocumentReader {

    /** As Kinesis has it for policies of streams; white space does not count. */
    static final int MAX_CHARACTERS = 20_480;

    /** With white space: so many are looked at. */
    private static final int MAX_WITH_SPACE = 8 * MAX_CHARACTERS;

    private static final Place POLICY = new Place("The policy");
    private static final List<String> OF_POLICY = List.of("Version", "Id", "Statement");
    private static final List<String> OF_STATEMENT = List.of(
            "Sid",
            "Effect",
            "Principal",
            "NotPrincipal",
            "Action",
            "NotAction",
            "Resource",
            "NotResource",
            "Condition");

    private static final Pattern ACTION = Pattern.compile("\\*|[a-zA-Z0-9-]+:[a-zA-Z0-9*?]+");
    /** Only the first two are served, but trust policies from AWS often list others with them. */
    private static final List<String> OF_TRUST = List.of(
            "sts:assumerole",
            "sts:assumerolewithwebidentity",
            "sts:assumerolewithsaml",
            "sts:setcontext",
            "sts:setsourceidentity",
            "sts:tagsession");

    private static final int ARN_PARTS = 6;

    /** The beginning of a pattern that has the account in its place, so that no wildcard stands for several parts. */
    private static final Pattern ALL_PARTS =
            Pattern.compile("arn(?::(?:[^:$]|\\$\\{[^}]*+})*+){3}:(?:[\\d*?]|\\$\\{[^}]*+})*+:");

    private static final Pattern REGION_AND_ACCOUNT = Pattern.compile("^(arn:[\\w-]+:\\w+:)[\\w*?-]*:[\\d*?]*:");

    private final PolicyType type;

    DocumentReader(PolicyType type) {
        this.type = type;
    }

    PolicyDocument read(String json) {
        String text = TextEncoding.withoutMark(json);
        checkSize(text);
        Map<String, JsonNode> policy = Json.members(POLICY, Json.parse(POLICY, text), OF_POLICY);
        PolicyVersion version = version(policy.get("Version"));
        JsonNode element = policy.get("Statement");
        if (element == null) {
            throw POLICY.refuse("it has no Statement; write what it allows or denies.");
        }
        List<Statement> statements = new ArrayList<>();
        Set<String> sids = new HashSet<>();
        for (JsonNode node : element.isArray() ? element : List.of(element)) {
            int number = statements.size() + 1;
            Place place = new Place("Statement " + number);
            Map<String, JsonNode> elements = Json.members(place, node, OF_STATEMENT);
            String sid = sid(elements.get("Sid"));
            if (!sid.isEmpty() && !sids.add(sid)) {
                throw place.refuse("another statement has the Sid " + Place.quote(sid) + " too; each needs its own.");
            }
            statements.add(statement(place, sid.isEmpty() ? Integer.toString(number) : sid, elements, version));
        }
        if (statements.isEmpty()) {
            throw POLICY.refuse("its Statement is an empty list; write what it allows or denies.");
        }
        return new PolicyDocument(type, statements);
    }

    private static void checkSize(String text) {
        if (text.isBlank()) {
            throw POLICY.refuse("it is empty; write a JSON object with Version and Statement.");
        }
        long characters = text.length() > MAX_WITH_SPACE
                ? text.length()
                : text.chars()
                        .filter(character -> !Character.isWhitespace(character))
                        .count();
        if (characters > MAX_CHARACTERS) {
            throw POLICY.refuse("it has " + characters + " characters; at most " + MAX_CHARACTERS
                    + " are allowed, not counting white space. Use wildcards, or several policies.");
        }
    }

    private static PolicyVersion version(@Nullable JsonNode element) {
        if (element == null) {
            return PolicyVersion.V2008;
        }
        for (PolicyVersion version : PolicyVersion.values()) {
            if (version.text().equals(element.asText())) {
                return version;
            }
        }
        throw POLICY.element("Version")
                .refuse(Place.quote(element.asText()) + " is not a version of the policy language; write 2012-10-17.");
    }

    private static String sid(@Nullable JsonNode element) {
        return element == null ? "" : element.asText().strip();
    }

    private Statement statement(Place place, String label, Map<String, JsonNode> elements, PolicyVersion version) {
        Effect effect = effect(place, elements.get("Effect"));
        JsonNode condition = elements.get("Condition");
        return new Statement(
                label,
                effect,
                principals(place, elements, effect),
                actions(Choice.of(place, elements, "Action")),
                type == PolicyType.TRUST
                        ? role(place, elements)
                        : resources(Choice.of(place, elements, "Resource"), version, effect),
                new Conditions(
                        condition == null
                                ? List.of()
                                : new ConditionReader(place.element("Condition"), version).read(condition)));
    }

    private static Effect effect(Place place, @Nullable JsonNode element) {
        String text = element == null ? "" : element.asText();
        return switch (text) {
            case "Allow" -> Effect.ALLOW;
            case "Deny" -> Effect.DENY;
            default ->
                throw place.element("Effect")
                        .refuse(
                                text.isEmpty()
                                        ? "it is missing; write Allow or Deny."
                                        : Place.quote(text) + " is neither Allow nor Deny, which are case-sensitive.");
        };
    }

    private Actions actions(Choice element) {
        List<Glob> patterns = new ArrayList<>();
        for (String action : Json.texts(element.place(), element.value())) {
            if (!ACTION.matcher(action).matches()) {
                throw element.place()
                        .refuse(Place.quote(action) + " is not an action; write its service and its name, such as"
                                + " kinesis:PutRecord or kinesis:Get*, or * for all.");
            }
            String pattern = action.toLowerCase(Locale.ROOT);
            if (type == PolicyType.TRUST && OF_TRUST.stream().noneMatch(Glob.of(pattern)::matches)) {
                throw element.place()
                        .refuse(Place.quote(action) + " does not assume a role; write sts:AssumeRole or"
                                + " sts:AssumeRoleWithWebIdentity, and attach the role's permissions as policies.");
            }
            patterns.add(Glob.of(pattern));
        }
        return new Actions(element.inverted(), patterns);
    }

    /** A trust policy applies to its role, whatever that is called. */
    private static Resources role(Place place, Map<String, JsonNode> elements) {
        if (elements.containsKey("Resource") || elements.containsKey("NotResource")) {
            throw place.refuse("it names a resource, but a trust policy applies to its own role. Remove Resource.");
        }
        if (elements.values().stream().anyMatch(element -> element.toString().contains(":assumed-role/"))) {
            throw place.refuse("it names a session, but a session cannot assume a role. To allow or deny the names of"
                    + " this role's sessions, use the condition key sts:RoleSessionName.");
        }
        return new Resources(true, List.of(), Map.of());
    }

    /**
     * Names can have colons, so the wildcard for the account in {@code arn:aws:millrace:*:*:user/alice} could reach into the name
     * {@code user/x:user/alice}. A pattern that grants access is therefore compared part by part. One that takes it away is not.
     *
     * <p>A resource policy is often written for another region or account, or copied from there. It belongs to one resource, so what it
     * takes away holds in spite of those two parts.
     */
    private Resources resources(Choice element, PolicyVersion version, Effect effect) {
        boolean grants = (effect == Effect.ALLOW) != element.inverted();
        Map<Template, ArnTemplate> byParts = new HashMap<>();
        List<Template> patterns = new ArrayList<>();
        for (String resource : Json.texts(element.place(), element.value())) {
            boolean complete = resource.endsWith("*") || resource.split(":", ARN_PARTS).length == ARN_PARTS;
            if (!resource.equals("*") && !(resource.startsWith("arn:") && complete)) {
                throw element.place()
                        .refuse(
                                Place.quote(resource) + " is not an ARN; write"
                                        + " arn:aws:kinesis:us-east-1:123456789012:stream/orders, with * as a wildcard, or * for all.");
            }
            String text = type == PolicyType.RESOURCE && !grants
                    ? REGION_AND_ACCOUNT.matcher(resource).replaceFirst("$1*:*:")
                    : resource;
            Template pattern = Template.read(element.place(), text, Template.Syntax.PATTERN, version);
            patterns.add(pattern);
            if (grants && ALL_PARTS.matcher(resource).lookingAt()) {
                byParts.put(pattern, ArnTemplate.read(element.place(), resource, version));
            }
        }
        return new Resources(element.inverted(), patterns, byParts);
    }

    private @Nullable Principals principals(Place place, Map<String, JsonNode> elements, Effect effect) {
        if (type == PolicyType.IDENTITY) {
            if (elements.containsKey("Principal") || elements.containsKey("NotPrincipal")) {
                throw place.refuse("it names a principal, which only resource policies may do; this policy"
                        + " applies to the identities that it is attached to. Remove Principal.");
            }
            return null;
        }
        Choice element = Choice.of(place, elements, "Principal");
        if (element.inverted() && effect == Effect.ALLOW) {
            throw element.place().refuse("it can be used only with Deny; to allow access, use Principal.");
        }
        return Principals.read(element.place(), element.value(), element.inverted(), type);
    }

    /** One of two elements, such as Action and NotAction, of which a statement has exactly one. */
    private record Choice(Place place, JsonNode value, boolean inverted) {

        static Choice of(Place statement, Map<String, JsonNode> elements, String name) {
            String opposite = "Not" + name;
            JsonNode value = elements.get(name);
            JsonNode inverted = elements.get(opposite);
            if (value != null && inverted != null) {
                throw statement.refuse("it has both " + name + " and " + opposite + "; write one of them.");
            }
            if (value != null) {
                return new Choice(statement.element(name), value, false);
            }
            if (inverted != null) {
                return new Choice(statement.element(opposite), inverted, true);
            }
            throw statement.refuse("it has no " + name + "; write one.");
        }
    }
}
