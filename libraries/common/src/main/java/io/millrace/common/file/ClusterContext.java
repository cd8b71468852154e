package io.millrace.common.file;

import io.millrace.common.net.Endpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The connection options of one cluster, as {@code ~/.config/millrace/NAME.yaml} has them. The command line and {@code millrace sql}
 * read it, and bring SnakeYAML. It names the files that hold secrets, and has none itself. Immutable.
 *
 * @param accessKeyId present together with {@code secretFile}
 * @param certificate present together with {@code key}
 */
public record ClusterContext(
        String name,
        Path file,
        List<Endpoint> endpoints,
        Optional<String> accessKeyId,
        Optional<Path> secretFile,
        Optional<Path> tokenFile,
        boolean tls,
        Optional<Path> authorities,
        Optional<Path> certificate,
        Optional<Path> key) {

    /** The environment variable that names a context. */
    public static final String VARIABLE = "MILLRACE_CONTEXT";

    /** The help of the option. */
    public static final String DESCRIPTION =
            "Connect as ~/.config/millrace/NAME.yaml says, and ignore the other connection"
                    + " variables (default: MILLRACE_CONTEXT). The file has lines such as 'endpoint: HOST:PORT'. Its other keys are"
                    + " access-key-id, secret-access-key-file, token-file, tls, tls-ca, tls-cert and tls-key.";

    /** The options that a context replaces. */
    private static final List<String> OPTIONS = List.of(
            "--endpoint",
            "--access-key",
            "--server-settings",
            "--token-file",
            "--tls",
            "--tls-ca",
            "--tls-cert",
            "--tls-key");

    private static final Pattern NAME = Pattern.compile("\\w[\\w.-]{0,127}");
    private static final String SUFFIX = ".yaml";

    /**
     * Loads the context that the option or the variable names. An empty name means none.
     *
     * @param option the value of {@code --context}, if it was given
     * @param isGiven whether the command line has an option, such as {@code --endpoint}
     * @throws IllegalArgumentException with a message for the user, if the context is invalid or another connection option is given
     */
    public static Optional<ClusterContext> chosen(
            Optional<String> option, Map<String, String> variables, Predicate<String> isGiven) {
        String name =
                option.orElseGet(() -> variables.getOrDefault(VARIABLE, "")).strip();
        if (name.isEmpty()) {
            if (option.isPresent()) {
                // A script whose variable is unset must not reach the default cluster.
                throw new IllegalArgumentException("--context is empty. Name a context, or remove the option.");
            }
            return Optional.empty();
        }
        for (String other : OPTIONS) {
            if (isGiven.test(other)) {
                throw new IllegalArgumentException(other + " cannot be combined with "
                        + (option.isPresent()
                                ? "--context " + name + ". Remove one of them."
                                : VARIABLE + "=" + name + ". Remove the option, or unset the variable."));
            }
        }
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "'" + name + "' is not the name of a context. Use letters, digits, '_', '.' and '-'.");
        }
        Path file = directory(variables).resolve(name + SUFFIX);
        if (!Files.isRegularFile(file)) {
            throw new IllegalArgumentException("There is no context '" + name + "'. Create " + file
                    + " with a line such as 'endpoint: HOST:PORT'." + others(directory(variables)));
        }
        return Optional.of(new ContextFile(file, text(file)).context(name));
    }

    /**
     * Reads the secret of the access key.
     *
     * @throws IllegalArgumentException if its file does not have exactly one line of text
     */
    public String secret() {
        Path path = secretFile.orElseThrow();
        List<String> lines = text(path).strip().lines().toList();
        if (lines.size() != 1) {
            throw new IllegalArgumentException(
                    path + " has " + lines.size() + " lines. Put only the secret access key into it.");
        }
        return lines.get(0);
    }

    private static Path directory(Map<String, String> variables) {
        String configs = variables.getOrDefault("XDG_CONFIG_HOME", "");
        String home = variables.getOrDefault("HOME", "");
        return (configs.isEmpty()
                        ? Path.of(home.isEmpty() ? System.getProperty("user.home") : home, ".config")
                        : Path.of(configs))
                .resolve("millrace")
                .toAbsolutePath();
    }

    private static String others(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            List<String> names = files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.endsWith(SUFFIX))
                    .map(name -> name.substring(0, name.length() - SUFFIX.length()))
                    .sorted()
                    .toList();
            return names.isEmpty() ? "" : " These contexts exist: " + String.join(", ", names) + ".";
        } catch (IOException noDirectory) {
            return "";
        }
    }

    private static String text(Path file) {
        try {
            return TextFile.read(file);
        } catch (UnreadableTextException e) {
            throw new IllegalArgumentException(file + ": " + e.getMessage(), e);
        } catch (IOException e) {
            throw new IllegalArgumentException(file + " cannot be read. Check its permissions.", e);
        }
    }
}
