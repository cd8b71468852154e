package io.millrace.access.policy;

import io.millrace.common.auth.Callers;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Who asks.
 *
 * @param arn such as {@code arn:aws:iam::123456789012:user/alice}
 * @param account twelve digits
 * @param userName as {@code aws:username} has it; empty for principals that are no users
 * @param groups ARNs of the groups whose policies count beside the principal's own; an identity provider names them with each request
 * @param session the ARN of a role's session, or empty
 * @param aliases further ARNs by which a Principal element can name it: its stored groups, and the issuer of its token
 */
public record Principal(
        String arn, String account, String userName, List<String> groups, String session, List<String> aliases) {

    public Principal {
        groups = List.copyOf(groups);
        aliases = List.copyOf(aliases);
    }

    /**
     * A principal by its name within an account.
     *
     * @param name {@code user/alice}, {@code certificate/billing}, {@code anonymous}
     */
    public static Principal of(String account, String name) {
        return of(account, name, List.of());
    }

    /**
     * A principal and groups that it is in, by their names within an account.
     *
     * @param groups {@code group/shops}
     */
    public static Principal of(String account, String name, List<String> groups) {
        return new Principal(
                arn(account, name),
                account,
                name.startsWith(Callers.USER) ? name.substring(Callers.USER.length()) : "",
                groups.stream().map(group -> arn(account, group)).toList(),
                "",
                List.of());
    }

    /** Returns the ARN of a session of a role such as {@code role/reader}. */
    public static String sessionArn(String account, String role, String name) {
        return "arn:aws:sts::" + account + ":assumed-" + role + "/" + name;
    }

    /** Returns the same principal with its other names. */
    public Principal knownAs(String session, List<String> aliases) {
        return new Principal(arn, account, userName, groups, session, aliases);
    }

    /** Returns whether one of these ARNs names it. */
    boolean isAmong(Set<String> arns) {
        return arns.contains(arn)
                || arns.contains(session)
                || groups.stream().anyMatch(arns::contains)
                || aliases.stream().anyMatch(arns::contains);
    }

    private static String arn(String account, String name) {
        return "arn:aws:iam::" + account + ":" + name;
    }

    /** Values of a condition key that says something of the principal; null: it is not one of those. */
    @Nullable List<String> valuesOf(String key) {
        return switch (key) {
            case "aws:principalarn" -> List.of(arn);
            case "aws:principalaccount" -> List.of(account);
            case "aws:username" -> userName.isEmpty() ? List.of() : List.of(userName);
            default -> null;
        };
    }

    /** Whether a condition key is the same in all requests of a principal. */
    static boolean has(String key) {
        return key.equals("aws:principalarn") || key.equals("aws:principalaccount") || key.equals("aws:username");
    }
}
