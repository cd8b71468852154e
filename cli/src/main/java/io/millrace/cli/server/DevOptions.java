package io.millrace.cli.server;

import io.millrace.cli.dev.DevSettings;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Pause;
import io.millrace.common.env.Environment;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.file.TextFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which {@code millrace dev} can be reached from outside, and takes any setting. */
final class DevOptions {
    private static final String LOOPBACK = "127.0.0.1";
    private static final String LAST_LINE = "end";
    private static final Duration POLL = Duration.ofMillis(20);
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final int SECRET_BYTES = 16;

    @Option(
            names = "--host",
            paramLabel = "ADDRESS",
            defaultValue = "${sys:millrace.dev.host:-" + LOOPBACK + "}",
            description =
                    "127.0.0.1, or 0.0.0.0 to accept clients from other machines without authentication (default: 0.0.0.0 in the image, otherwise 127.0.0.1).")
    private String host = LOOPBACK;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "Change a server setting; see 'millrace config docs'. Can be repeated.")
    private Map<String, String> given = new LinkedHashMap<>();

    @Option(
            names = "--await-settings",
            paramLabel = "FILE",
            description =
                    "Wait for a file of KEY=VALUE lines whose last line is 'end', such as the ports that Docker has chosen.")
    private @Nullable Path awaited;

    boolean isExposed() {
        return switch (host) {
            case LOOPBACK, "localhost" -> false;
            case "0.0.0.0", "::" -> true;
            default ->
                throw CommandFailure.usage(
                        "--host " + host
                                + " is not supported, because the servers call each other over loopback; use 127.0.0.1 or 0.0.0.0");
        };
    }

    /** Returns the settings that these options stand for. This waits for the file, if one was named. */
    Map<String, String> settings(Path directory, Environment environment) throws IOException {
        Map<String, String> settings = new HashMap<>();
        if (isExposed()) {
            settings.putAll(Map.of(
                    "listen.host",
                    host,
                    "listen.raft-host",
                    LOOPBACK,
                    "listen.advertised-host",
                    LOOPBACK,
                    "listen.insecure",
                    "true",
                    "security.authentication",
                    "optional"));
        }
        // What was sealed with the secret must also open when the same data is used without --host.
        Path secret = directory.resolve("dev-secret");
        if (isExposed() || Files.exists(secret)) {
            settings.put("cluster.secret", secret(secret, environment));
            settings.put("encryption.keyring", DevSettings.PUBLIC_PASSPHRASE);
        }
        if (awaited != null) {
            settings.putAll(awaitSettings(awaited, environment));
        }
        settings.putAll(given);
        return settings;
    }

    private static String secret(Path file, Environment environment) throws IOException {
        if (!Files.exists(file)) {
            byte[] random = new byte[SECRET_BYTES];
            environment.random("dev-secret").nextBytes(random);
            Files.createDirectories(file.resolve("..").normalize());
            DurableFiles.replace(file, HexFormat.of().formatHex(random).getBytes(StandardCharsets.UTF_8));
        }
        return TextFile.read(file);
    }

    private static Map<String, String> awaitSettings(Path file, Environment environment) {
        String problem = "it does not exist";
        for (long attempt = 0; attempt < TIMEOUT.dividedBy(POLL); attempt++) {
            try {
                Optional<Map<String, String>> settings = parse(TextFile.read(file));
                if (settings.isPresent()) {
                    return settings.get();
                }
                problem = "its last line is not '" + LAST_LINE + "'";
            } catch (IOException incomplete) {
                problem = incomplete.toString();
            }
            Pause.of(POLL, environment);
        }
        throw CommandFailure.refused(
                "--await-settings " + file + " was not complete after " + Human.duration(TIMEOUT) + ": " + problem);
    }

    /** Returns empty while the text is still being written. */
    static Optional<Map<String, String>> parse(String text) {
        List<String> lines = text.lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .toList();
        if (lines.isEmpty() || !lines.get(lines.size() - 1).equalsIgnoreCase(LAST_LINE)) {
            return Optional.empty();
        }
        Map<String, String> settings = new HashMap<>();
        for (String line : lines.subList(0, lines.size() - 1)) {
            String[] parts = line.split("=", 2);
            if (parts.length < 2) {
                throw CommandFailure.usage("--await-settings has the line '" + line + "'; write it as KEY=VALUE");
            }
            settings.put(parts[0].strip(), parts[1].strip());
        }
        return Optional.of(settings);
    }
}
