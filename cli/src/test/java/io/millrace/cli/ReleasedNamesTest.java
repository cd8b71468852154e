package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.metrics.ClientMetric;
import io.millrace.server.config.ConfigDocs;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Every name of the latest release still exists, because users' scripts, configuration files and dashboards depend on it. */
class ReleasedNamesTest {

    @Test
    void commandsAndTheirOptions() {
        Set<String> names = new TreeSet<>();
        collect(MillraceCommand.commandLine(), "millrace", names);
        assertThat(names).containsAll(Release.LATEST.lines("commands.txt"));
    }

    @Test
    void settings() {
        String documented = ConfigDocs.markdown();
        assertThat(Release.LATEST.lines("settings.txt"))
                .allSatisfy(name -> assertThat(documented).contains("`" + name + "`"));
    }

    @Test
    void metricsOfClients() {
        assertThat(Stream.of(ClientMetric.values()).map(ClientMetric::metricName))
                .containsAll(Release.LATEST.lines("client-metrics.txt"));
    }

    private static void collect(CommandLine command, String path, Set<String> names) {
        names.add(path);
        command.getCommandSpec()
                .options()
                .forEach(option -> Stream.of(option.names()).forEach(name -> names.add(path + " " + name)));
        command.getCommandSpec()
                .positionalParameters()
                .forEach(parameter -> names.add(path + " " + parameter.index() + " " + parameter.paramLabel()));
        command.getSubcommands().forEach((name, subcommand) -> collect(subcommand, path + " " + name, names));
    }
}
