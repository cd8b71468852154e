package io.millrace.access.acl;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Rules in the syntax of Kafka's {@code ssl.principal.mapping.rules}, which turn the subject of a certificate into a name. Immutable. */
public final class PrincipalRules {
    private static final String PART = "((?:[^\\\\/]|\\\\.)*+)";
    private static final Pattern RULE =
            Pattern.compile("\\s*(?:DEFAULT|RULE:" + PART + "/" + PART + "/([LU]?))\\s*(?:,\\s*|$)");
    private static final Rule DEFAULT = new Rule(Pattern.compile("(?s)^.*$"), "$0", "");

    private record Rule(Pattern pattern, String replacement, String letterCase) {
        Optional<String> apply(String subject) {
            Matcher matcher = pattern.matcher(subject);
            if (!matcher.matches()) {
                return Optional.empty();
            }
            String name = matcher.replaceAll(replacement);
            return Optional.of(
                    switch (letterCase) {
                        case "L" -> name.toLowerCase(Locale.ROOT);
                        case "U" -> name.toUpperCase(Locale.ROOT);
                        default -> name;
                    });
        }
    }

    private final List<Rule> rules;

    private PrincipalRules(List<Rule> rules) {
        this.rules = rules;
    }

    /**
     * Parses rules that are separated by commas.
     *
     * @throws IllegalArgumentException that names the invalid rule
     */
    public static PrincipalRules parse(String text) {
        List<Rule> rules = new ArrayList<>();
        Matcher next = RULE.matcher(text);
        for (int at = 0; at < text.length(); at = next.end()) {
            if (!next.region(at, text.length()).lookingAt()) {
                throw new IllegalArgumentException("'" + text.substring(at) + "' is not a rule; write DEFAULT or"
                        + " RULE:PATTERN/REPLACEMENT/, which may end with L or U");
            }
            rules.add(next.group(1) == null ? DEFAULT : rule(next));
        }
        return new PrincipalRules(rules);
    }

    private static Rule rule(Matcher text) {
        try {
            Rule rule = new Rule(Pattern.compile(text.group(1)), text.group(2), text.group(3));
            // With an empty alternative the pattern matches, so a reference to a missing group fails now.
            var unused = Pattern.compile("|" + text.group(1)).matcher("").replaceAll(rule.replacement());
            return rule;
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IllegalArgumentException(
                    "'" + text.group().strip() + "' has an invalid pattern or replacement: " + e.getMessage(), e);
        }
    }

    public boolean isEmpty() {
        return rules.isEmpty();
    }

    /** Returns the name that the first matching rule gives a subject, or empty if none matches. */
    public Optional<String> name(String subject) {
        return rules.stream().flatMap(rule -> rule.apply(subject).stream()).findFirst();
    }
}
