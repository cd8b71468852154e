package io.millrace.cli.resource;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.controller.command.Rules;
import java.time.Duration;
import java.util.Map;

/** Rejects values that no cluster accepts, in the words of the command line. */
public final class Ranges {

    private Ranges() {}

    public static void check(String option, int value, int min, int max) {
        if (value < min || value > max) {
            throw CommandFailure.usage(option + " is " + value + ", but must be from " + min + " to " + max);
        }
    }

    public static void checkSeconds(String option, Duration value, int min, int max) {
        if (value.toNanosPart() != 0 || value.toSeconds() < min || value.toSeconds() > max) {
            throw CommandFailure.usage(option + " is " + Human.duration(value) + ", but must be whole seconds from "
                    + Human.duration(Duration.ofSeconds(min)) + " to " + Human.duration(Duration.ofSeconds(max)));
        }
    }

    /** Checks the name of a stream, a queue or a similar resource. */
    public static void checkName(String name, int maxLength) {
        if (name.length() > maxLength || !Rules.hasNameCharacters(name)) {
            throw CommandFailure.usage(
                    "'" + name + "' is not a name; use 1 to " + maxLength + " letters, digits, '_', '.' and '-'");
        }
    }

    public static void checkTags(Map<String, String> tags) {
        Rules.tags(tags).ifPresent(refusal -> {
            throw refusal.exception();
        });
    }
}
