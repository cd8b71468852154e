package io.millrace.access.policy;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The Principal or NotPrincipal element of a resource's policy.
 *
 * @param inverted it names those who are not meant
 * @param everybody it has a {@code *}
 * @param accounts twelve digits each
 * @param arns of principals
 */
record Principals(boolean inverted, boolean everybody, Set<String> accounts, Set<String> arns) {

    /** How a principal is meant. */
    enum Match {
        NONE,
        /** Its account is. An Allow then leaves it to the account's own policies whom they allow it. */
        ACCOUNT,
        /** It is itself, by its ARN or because everybody is. */
        ITSELF
    }

    /** Federated names the issuer of a token in a trust policy. In a resource policy, the kinds beside AWS match nobody. */
    private static final List<String> KINDS = List.of("AWS", "Service", "Federated", "CanonicalUser");

    private static final String EVERYBODY = "*";
    private static final Pattern ACCOUNT = Pattern.compile("\\d{12}");
    private static final Pattern ROOT = Pattern.compile("arn:[^:]+:iam::(\\d{12}):root");
    private static final Pattern ARN = Pattern.compile("arn:[^:*?]+:[^:*?]+:[^:*?]*:\\d{12}:[^*?]+");

    private static final Pattern ISSUER = Pattern.compile("arn:aws:iam::\\d{12}:oidc-provider/[^*?]*[^*?/]");

    /** @throws io.millrace.common.error.MillraceException INVALID_ARGUMENT */
    static Principals read(Place place, JsonNode element, boolean inverted, PolicyType type) {
        if (element.isTextual()) {
            if (!element.asText().equals(EVERYBODY)) {
                throw place.refuse(Place.quote(element.asText()) + " has no principal type; write {\"AWS\": \""
                        + element.asText() + "\"}, or * for everybody.");
            }
            return new Principals(inverted, true, Set.of(), Set.of());
        }
        Set<String> names = new LinkedHashSet<>();
        for (Map.Entry<String, JsonNode> kind :
                Json.members(place, element, KINDS).entrySet()) {
            List<String> ofKind = Json.texts(place.element(kind.getKey()), kind.getValue());
            if (kind.getKey().equals(KINDS.get(0))) {
                names.addAll(ofKind);
            } else if (type == PolicyType.TRUST && kind.getKey().equals("Federated")) {
                ofKind.forEach(issuer -> names.add(checkedIssuer(place, issuer)));
            } else if (type == PolicyType.TRUST) {
                throw place.refuse(
                        "no principal of the type " + kind.getKey() + " assumes roles here; use AWS or Federated.");
            }
        }
        Set<String> accounts = new HashSet<>();
        Set<String> arns = new HashSet<>();
        for (String name : names) {
            Matcher root = ROOT.matcher(name);
            if (root.matches()) {
                accounts.add(root.group(1));
            } else if (ACCOUNT.matcher(name).matches()) {
                accounts.add(name);
            } else if (ARN.matcher(name).matches()) {
                arns.add(name);
            } else if (!name.equals(EVERYBODY)) {
                throw place.refuse(Place.quote(name) + " is not a principal; write an ARN without wildcards such as"
                        + " arn:aws:iam::123456789012:user/alice, an account's twelve digits, or *. For several principals"
                        + " with one pattern write * and the condition ArnLike aws:PrincipalArn.");
            }
        }
        return new Principals(inverted, names.contains(EVERYBODY), Set.copyOf(accounts), Set.copyOf(arns));
    }

    private static String checkedIssuer(Place place, String arn) {
        if (!ISSUER.matcher(arn).matches() || arn.contains("://")) {
            throw place.refuse(
                    Place.quote(arn) + " does not name an issuer; write"
                            + " arn:aws:iam::123456789012:oidc-provider/login.example.com, with the issuer's URL without its scheme and last slash.");
        }
        return arn;
    }

    /** Returns the issuers that it names, in lower case and without their schemes. */
    List<String> issuers() {
        return arns.stream()
                .filter(arn -> ISSUER.matcher(arn).matches())
                .map(arn -> arn.substring(arn.indexOf('/') + 1).toLowerCase(Locale.ROOT))
                .toList();
    }

    Match match(Principal principal) {
        Match named = named(principal);
        if (inverted) {
            return named == Match.NONE ? Match.ITSELF : Match.NONE;
        }
        return named;
    }

    private Match named(Principal principal) {
        if (everybody || principal.isAmong(arns)) {
            return Match.ITSELF;
        }
        return accounts.contains(principal.account()) ? Match.ACCOUNT : Match.NONE;
    }
}
