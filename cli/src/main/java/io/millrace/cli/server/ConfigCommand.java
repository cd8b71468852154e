package io.millrace.cli.server;

import io.millrace.server.CertificateCheck;
import io.millrace.server.LocalAccounts;
import io.millrace.server.config.ConfigDocs;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code millrace config}: what can be set, and whether a file is right. */
@Command(
        name = "config",
        description = "List the server settings, or validate a settings file.",
        mixinStandardHelpOptions = true)
public final class ConfigCommand implements Runnable {

    @Spec
    @SuppressWarnings("NullAway.Init") // by picocli
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command: docs or check.");
    }

    @Command(name = "docs", description = "Print all settings as Markdown.", mixinStandardHelpOptions = true)
    void docs() {
        spec.commandLine().getOut().print(ConfigDocs.markdown());
        spec.commandLine().getOut().flush();
    }

    @Command(
            name = "check",
            description = "Validate a settings file together with the environment variables and the certificate files.",
            mixinStandardHelpOptions = true)
    void check(
            @Option(
                            names = "--config",
                            required = true,
                            paramLabel = "FILE",
                            description = "Settings file to validate.")
                    Path file) {
        Map<String, String> environment = System.getenv();
        ServerConfig config = ConfigLoader.load(file, environment);
        List<String> warnings = new ArrayList<>(config.warnings());
        LocalAccounts.check(config).ifPresent(warnings::add);
        warnings.addAll(CertificateCheck.warnings(config));
        spec.commandLine()
                .getOut()
                .println(file + " is valid: node " + config.node().id() + " of cluster "
                        + config.cluster().name() + ", roles " + config.roles());
        warnings.forEach(warning -> spec.commandLine().getOut().println("Warning: " + warning));
        spec.commandLine().getOut().flush();
    }
}
