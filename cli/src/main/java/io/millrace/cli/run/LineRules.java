package io.millrace.cli.run;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.run.LineParser.Parsed;
import io.millrace.cli.terminal.CommandFailure;
import java.io.File;
import java.util.Set;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** What {@code millrace run} requires of a line, beyond what its command checks before it connects. */
final class LineRules {

    /** These commands declare something, remove no resource, and print no secret. */
    private static final Set<String> REPEATABLE = Set.of(
            "acl create",
            "consumer register",
            "delivery create",
            "delivery update",
            "function create",
            "function update",
            "policy put",
            "queue create",
            "queue update",
            "quota remove",
            "quota set",
            "schema config",
            "schema put",
            "stream compaction",
            "stream create",
            "stream encrypt",
            "stream mode",
            "stream retention",
            "stream tag add",
            "topic add-partitions",
            "topic configure",
            "topic create",
            "user attach",
            "user create",
            "user password set",
            "user trust");

    private static final Set<String> OUTPUT_OPTIONS = Set.of("--quiet", "--verbose");
    private static final Pattern URL_WITH_PASSWORD = Pattern.compile("://[^/@]*:[^@]*@|[?&;](?i:password)=");

    private LineRules() {}

    /** Throws an exception that describes the first broken rule, and quotes no secret. */
    static void check(Parsed line) {
        checkCommand(line.name());
        checkConnection(line.arguments());
        checkSecrets(line);
    }

    private static void checkCommand(String name) {
        if (name.equals("access-key create")) {
            throw CommandFailure.usage("'access-key create' would print its secret to the log, and add a key each"
                    + " time; use 'user password set' for Kafka clients, or create the key by hand");
        }
        if (!REPEATABLE.contains(name)) {
            throw CommandFailure.usage("'" + name + "' does not define a resource in a way that can be repeated; run"
                    + " it by hand, and see docs/operate/provisioning.md for the commands that these files accept");
        }
    }

    private static void checkConnection(ParseResult arguments) {
        arguments.commandSpec().mixins().values().stream()
                .filter(mixin -> mixin.userObject() instanceof ConnectionOptions)
                .flatMap(mixin -> mixin.options().stream())
                .map(OptionSpec::longestName)
                .filter(option -> arguments.hasMatchedOption(option) && !OUTPUT_OPTIONS.contains(option))
                .findFirst()
                .ifPresent(option -> {
                    throw CommandFailure.usage(
                            "all lines use the same connection, so give " + option + " to 'millrace run' instead");
                });
    }

    /** The commands quote a missing file and an invalid URL, either of which could be a secret. */
    private static void checkSecrets(Parsed line) {
        if (line.words().stream()
                .anyMatch(word -> URL_WITH_PASSWORD.matcher(word).find())) {
            throw CommandFailure.usage("a URL contains a password; use the option that reads it from a file");
        }
        for (ArgSpec argument : line.arguments().matchedArgs()) {
            String label = argument instanceof OptionSpec option ? option.longestName() : "the password";
            boolean isSecret = argument.isOption()
                    ? label.endsWith("-file")
                    : line.name().equals("user password set")
                            && argument.paramLabel().equals("FILE");
            if (isSecret && !argument.stringValues().stream().allMatch(file -> new File(file).isFile())) {
                throw CommandFailure.usage("the file for " + label + " does not exist; name a file, such as"
                        + " ./secrets/NAME/KEY, and never the secret itself");
            }
        }
    }
}
