package io.millrace.agent;

import io.millrace.agent.config.AgentConfig;
import io.millrace.agent.config.AgentConfigReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Which configuration a command is about. */
final class ConfigOption {

    static final String WHERE =
            "The configuration file. The default is /etc/millrace-agent/agent.json or, if that does not exist,"
                    + " /etc/aws-kinesis/agent.json. Flows in the directory agent.d beside it are added.";

    private static final List<Path> DEFAULT_FILES =
            List.of(Path.of("/etc/millrace-agent/agent.json"), Path.of("/etc/aws-kinesis/agent.json"));

    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            description = WHERE)
    private @Nullable Path file;

    @Option(
            names = "--endpoint",
            paramLabel = "HOST:PORT",
            description =
                    "The servers to use if the configuration names none. The default is MILLRACE_ENDPOINT, or 127.0.0.1:7400.")
    private @Nullable String endpoint;

    AgentConfig read() throws IOException {
        Map<String, String> environment = new HashMap<>(System.getenv());
        if (endpoint != null) {
            environment.put("MILLRACE_ENDPOINT", endpoint);
        }
        return AgentConfigReader.read(chosen(file), environment);
    }

    /** Returns the named file, or the first default file that exists. */
    static Path chosen(@Nullable Path named) {
        return named != null
                ? named
                : DEFAULT_FILES.stream().filter(Files::exists).findFirst().orElse(DEFAULT_FILES.get(0));
    }
}
