package io.millrace.access.policy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** A policy, read and compiled: patterns, values and variables are parsed once, here. Immutable. */
public final class PolicyDocument {

    private static final int ARN_PARTS = 6;

    private final PolicyType type;
    private final List<Statement> statements;

    PolicyDocument(PolicyType type, List<Statement> statements) {
        this.type = type;
        this.statements = List.copyOf(statements);
    }

    /**
     * Reads a document of version 2012-10-17 or 2008-10-17. What IAM accepts and can never match, or matches by surprise, is refused.
     *
     * @param json at most {@value DocumentReader#MAX_CHARACTERS} characters, of which white space does not count
     * @throws io.millrace.common.error.MillraceException INVALID_ARGUMENT that names the element, the value and what to write
     */
    public static PolicyDocument parse(PolicyType type, String json) {
        return new DocumentReader(type).read(json);
    }

    /**
     * Checks a document that is about to be stored. Unlike {@link #parse}, it also rejects unsupported condition keys.
     *
     * @throws MillraceException INVALID_ARGUMENT that names the element, the value and what to write
     */
    public static void checkNew(PolicyType type, String json) {
        List<String> problems = parse(type, json).warnings();
        if (!problems.isEmpty()) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    problems.get(0) + " The supported keys are " + String.join(", ", ConditionKeys.supported(type))
                            + ".");
        }
    }

    /** What does not work as written in a stored document, one sentence each. */
    public static List<String> warnings(PolicyType type, String json) {
        try {
            return parse(type, json).warnings();
        } catch (MillraceException e) {
            return List.of("It is invalid and has no effect. " + e.getMessage());
        }
    }

    /** One sentence for each use of a condition key that servers do not supply, except for Amazon's usual keys in a resource policy. */
    public List<String> warnings() {
        return statements.stream()
                .flatMap(statement -> statement
                        .keys()
                        .filter(key -> !isSupported(key, statement))
                        .distinct()
                        .map(key -> "Statement " + statement.label() + ": servers do not supply the condition key "
                                + Place.quote(key) + ", so it is missing in every request; remove or replace it."))
                .toList();
    }

    private boolean isSupported(String key, Statement statement) {
        Principals principals = statement.principals();
        return ConditionKeys.isSupported(key)
                || (type == PolicyType.IDENTITY && key.equals(ConditionKeys.DESTINATIONS))
                || (type == PolicyType.RESOURCE && ConditionKeys.isAlwaysAbsent(key) && !disarms(key, statement))
                || (type == PolicyType.TRUST && principals != null && ConditionKeys.isOfTrust(key, principals));
    }

    /** Returns whether the key's absence makes a Deny apply to nobody, although it would stop users at Amazon. */
    private static boolean disarms(String key, Statement statement) {
        return statement.effect() == Statement.Effect.DENY
                && ConditionKeys.isOfUsersAtAmazon(key)
                && statement.conditions().all().stream().anyMatch(it -> it.key().equals(key) && !it.whenMissing());
    }

    /** Returns whether a Deny covers one of some actions on a resource, for some principal or under some condition. */
    public boolean mayDeny(List<String> actions, String resource) {
        AccessRequest anybody = new AccessRequest(Principal.of("", ""), "", List.of(resource), key -> List.of());
        return statements.stream()
                .filter(statement -> statement.effect() == Statement.Effect.DENY)
                .filter(statement ->
                        actions.stream().anyMatch(action -> statement.actions().match(action.toLowerCase(Locale.ROOT))))
                .map(Statement::resources)
                .anyMatch(resources -> resources.match(anybody)
                        || resources.patterns().stream()
                                .flatMap(Template::variables)
                                .findAny()
                                .isPresent());
    }

    public boolean hasDeny() {
        return statements.stream().anyMatch(statement -> statement.effect() == Statement.Effect.DENY);
    }

    /** Returns whether a statement depends on a tag of the accessed resource. */
    public boolean usesTag(String key) {
        String conditionKey = ConditionKeys.RESOURCE_TAG + key.toLowerCase(Locale.ROOT);
        return statements.stream().flatMap(Statement::keys).anyMatch(conditionKey::equals);
    }

    /** Returns whether a Principal element names an identity such as {@code user/alice}, in any account. */
    public boolean names(String identity) {
        return statements.stream()
                .flatMap(statement -> Stream.ofNullable(statement.principals()))
                .flatMap(principals -> principals.arns().stream())
                .anyMatch(arn -> arn.split(":", ARN_PARTS)[ARN_PARTS - 1].equals(identity));
    }

    /** Returns the issuers of which a trust policy accepts every token, because a statement allows them without a condition. */
    public List<String> unconditionalIssuers() {
        return statements.stream()
                .filter(statement -> statement.effect() == Statement.Effect.ALLOW
                        && statement.conditions().all().isEmpty())
                .flatMap(statement -> Stream.ofNullable(statement.principals()))
                .flatMap(principals -> principals.issuers().stream())
                .distinct()
                .toList();
    }

    public PolicyType type() {
        return type;
    }

    List<Statement> statements() {
        return statements;
    }
}
