package io.millrace.cli.resource;

import com.google.common.base.Preconditions;
import com.google.common.collect.Sets;
import io.millrace.cli.terminal.Human;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.delivery.EndpointUrls;
import io.millrace.common.metadata.TopicInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How a resource differs from its declaration. Comparisons are followed by {@link #applyWith} or {@link #leave}, which say what
 * becomes of those that found something. No text contains a secret.
 */
public final class Differences {

    private static final Pattern PLAIN_WORD = Pattern.compile("[\\w=,./:@+-]+");

    /**
     * @param option the option of the creation that it concerns, or empty
     * @param finding such as {@code --delay is 0 s, not 5 s}
     * @param change such as {@code change --delay from 0 s to 5 s}
     */
    public record Difference(String option, String finding, String change) {}

    /** Differences that one action removes. */
    public record Step(List<Difference> differences, Runnable action) {}

    /** Differences that a run leaves, with sentences that say why, and how to apply them. */
    public record Obstacle(List<Difference> differences, String advice) {}

    private final List<Difference> open = new ArrayList<>();
    private final List<Step> steps = new ArrayList<>();
    private final List<Obstacle> obstacles = new ArrayList<>();
    private final List<Step> closingSteps = new ArrayList<>();

    /** Compares the value of an option with the present one. A key may follow the option's name, as in {@code --tag team}. */
    public Differences of(String option, Object wanted, Object present) {
        return of(option.split(" ", 2)[0], option, wanted, present);
    }

    /** Compares a setting that an option determines under another name. */
    public Differences of(String option, String setting, Object wanted, Object present) {
        if (!wanted.equals(present)) {
            open.add(new Difference(
                    option,
                    setting + " is " + text(present) + ", not " + text(wanted),
                    "change " + setting + " from " + text(present) + " to " + text(wanted)));
        }
        return this;
    }

    /** Compares one property of two objects. */
    public <T> Differences of(String option, T wanted, T present, Function<T, Object> property) {
        return of(option, property.apply(wanted), property.apply(present));
    }

    /** Compares values that are not shown, such as documents, or URLs, which may contain a token. */
    public Differences ofHidden(String option, Object wanted, Object present) {
        if (!wanted.equals(present)) {
            open.add(new Difference(option, option + " has another value", "change " + option));
        }
        return this;
    }

    /** Compares a secret, of which the servers only reveal whether there is one. */
    public Differences ofSecret(String option, String wanted, String present, Runnable sending) {
        if (!wanted.isEmpty() && !present.isEmpty() && !wanted.equals(EndpointKeys.HIDDEN)) {
            resend(option, sending);
        }
        return ofHidden(option, wanted.isEmpty(), present.isEmpty());
    }

    /** Finds a stored secret that is not wanted. Nobody can read it back, so it may be the only copy. */
    public Differences ofDroppedSecret(String option, String wanted, String present) {
        return wanted.isEmpty() && !present.isEmpty() ? needs("remove the secret of " + option) : this;
    }

    /** Compares a URL, of which the servers may reveal only the host. */
    public Differences ofUrl(String option, String wanted, String present, Runnable sending) {
        if (!wanted.equals(present)
                && EndpointUrls.isHidden(present)
                && EndpointUrls.hidden(wanted).equals(present)) {
            resend(option, sending);
            return this;
        }
        return ofHidden(option, wanted, present);
    }

    /** Compares tags. Those that are not wanted differ too. */
    public Differences ofTags(Map<String, String> wanted, Map<String, String> present) {
        for (String key : new TreeSet<>(Sets.union(wanted.keySet(), present.keySet()))) {
            of(
                    "--tag " + key,
                    wanted,
                    present,
                    tags -> Optional.ofNullable(tags.get(key)).map(value -> value.isEmpty() ? "''" : value));
        }
        return this;
    }

    /** Adds a difference that is not one of an option's value, such as {@code create it}. */
    public Differences needs(String change) {
        open.add(new Difference("", change, change));
        return this;
    }

    /** Says how the differences since the last decision are applied, and returns whether there were any. */
    public boolean applyWith(Runnable action) {
        return decide(found -> steps.add(new Step(found, action)));
    }

    /** Says why the differences since the last decision are not applied, and returns whether there were any. */
    public boolean leave(String advice) {
        return decide(found -> obstacles.add(new Obstacle(found, advice)));
    }

    private boolean decide(Consumer<List<Difference>> decision) {
        if (open.isEmpty()) {
            return false;
        }
        decision.accept(List.copyOf(open));
        open.clear();
        return true;
    }

    /** Adds something that the servers do not reveal. It is sent once, after the other steps. */
    public void resend(String what, Runnable action) {
        closingSteps.add(new Step(
                List.of(new Difference(
                        what, what + " was not compared", "send " + what + ", which cannot be compared")),
                action));
    }

    /**
     * Adds an action that runs once, after the other steps, and fails if the resource does not work.
     *
     * @param hasFailed whether it does not work now, which {@code --diff} mentions
     */
    public void confirmWith(boolean hasFailed, Runnable action) {
        String change = "check it again, because it has failed";
        closingSteps.add(new Step(hasFailed ? List.of(new Difference("", change, change)) : List.of(), action));
    }

    public List<Step> steps() {
        Preconditions.checkState(open.isEmpty(), "nothing says what becomes of %s", open);
        return List.copyOf(steps);
    }

    public List<Obstacle> obstacles() {
        return List.copyOf(obstacles);
    }

    public List<Step> closingSteps() {
        return List.copyOf(closingSteps);
    }

    /** Returns a command for an advice, in a form that a shell accepts. */
    public static String command(String... words) {
        return Stream.of(words)
                .map(word -> PLAIN_WORD.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" ", "`millrace ", "`"));
    }

    private static String text(Object value) {
        String text = switch (value) {
            case Optional<?> optional -> optional.map(Differences::text).orElse("");
            case Collection<?> values -> values.stream().map(Differences::text).collect(Collectors.joining(","));
            case Duration duration -> duration.equals(TopicInfo.FOREVER) ? "forever" : Human.duration(duration);
            case Enum<?> constant -> constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
            default -> value.toString();
        };
        return text.isEmpty() ? "unset" : text;
    }
}
