package io.millrace.cli.option;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.terminal.Human;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Collects how the options of a creation differ from the resource that exists. Options that were not given are ignored. */
public final class Differences {

    /** Their options say how a command runs, and not what it creates. */
    private static final Set<Class<?>> MANNERS =
            Set.of(ConnectionOptions.class, OutputOption.class, WaitOptions.class, IfNotExists.class);

    private final Set<String> given = new LinkedHashSet<>();
    private final Set<String> compared = new LinkedHashSet<>();
    private final List<String> found = new ArrayList<>();

    Differences(CommandSpec command) {
        command.commandLine().getParseResult().matchedOptions().forEach(option -> given.add(name(option)));
        command.mixins().values().stream()
                .filter(mixin -> MANNERS.contains(mixin.userObject().getClass()))
                .flatMap(mixin -> mixin.options().stream())
                .forEach(option -> given.remove(name(option)));
    }

    /** Returns the first long name, which is not always the longest. */
    private static String name(OptionSpec option) {
        return Stream.of(option.names())
                .filter(name -> name.startsWith("--"))
                .findFirst()
                .orElse(option.longestName());
    }

    /** Compares the value of an option with the present one. */
    public Differences of(String option, Object wanted, Object present) {
        if (differs(option, wanted, present)) {
            found.add(option + " is " + text(present) + ", not " + text(wanted));
        }
        return this;
    }

    /** Compares one property of two objects. */
    public <T> Differences of(String option, T wanted, T present, Function<T, Object> property) {
        return of(option, property.apply(wanted), property.apply(present));
    }

    /** Compares values that are not shown, such as URLs, which may contain a token. */
    public Differences ofHidden(String option, Object wanted, Object present) {
        if (differs(option, wanted, present)) {
            found.add(option + " has another value");
        }
        return this;
    }

    /** Compares the given entries of an option of the form KEY=VALUE. Other entries may be present. */
    public Differences ofEntries(String option, Map<String, String> wanted, Map<String, String> present) {
        compared.add(option);
        new TreeMap<>(wanted).forEach((key, value) -> {
            if (!value.equals(present.get(key))) {
                found.add(option + " " + key + " is " + text(present.getOrDefault(key, "")) + ", not " + text(value));
            }
        });
        return this;
    }

    /** Leaves out options that matter only at the creation, or that other comparisons cover. */
    public Differences ignoring(String... options) {
        compared.addAll(List.of(options));
        return this;
    }

    private boolean differs(String option, Object wanted, Object present) {
        compared.add(option);
        return given.contains(option) && !wanted.equals(present);
    }

    /**
     * Says that the resource exists, what differs, and which options were not compared.
     *
     * @param resource such as {@code Stream 'orders'}
     * @param changing the command that changes such a resource, without the program's name
     */
    public void report(ConnectionOptions connection, String resource, String changing) {
        connection.remark(resource + " already exists and was not changed.");
        found.forEach(difference -> connection.warn(resource + " differs: " + difference + "."));
        if (!found.isEmpty()) {
            connection.remark("'millrace " + changing + " --help' shows what can be changed.");
        }
        List<String> unknown =
                given.stream().filter(option -> !compared.contains(option)).toList();
        if (!unknown.isEmpty()) {
            connection.remark("These options were not compared: " + String.join(", ", unknown) + ".");
        }
    }

    private static String text(Object value) {
        String text;
        if (value instanceof Optional<?> optional) {
            text = optional.map(Differences::text).orElse("");
        } else if (value instanceof Collection<?> values) {
            text = values.stream().map(Differences::text).collect(Collectors.joining(","));
        } else if (value instanceof Duration duration) {
            text = Human.duration(duration);
        } else if (value instanceof Enum<?> constant) {
            text = constant.name().toLowerCase(Locale.ROOT);
        } else {
            text = value.toString();
        }
        return text.isEmpty() ? "unset" : text;
    }
}
