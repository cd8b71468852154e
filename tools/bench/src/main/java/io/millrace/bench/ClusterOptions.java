package io.millrace.bench;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Which cluster is measured, and how the figures are printed. Filled by picocli. */
final class ClusterOptions {

    enum Output {
        TEXT,
        JSON
    }

    @Option(
            names = "--endpoint",
            paramLabel = "HOST:PORT",
            split = ",",
            description = "Measure this cluster instead of starting a local one.")
    List<String> endpoints = List.of();

    @Option(
            names = "--profile",
            defaultValue = "unlimited",
            description = "Limit profile of the local cluster (default: ${DEFAULT-VALUE}).")
    String profile = "unlimited";

    @Option(
            names = "--servers",
            defaultValue = "3",
            description = "Number of servers in the local cluster (default: ${DEFAULT-VALUE}).")
    int servers;

    @Option(
            names = "--groups",
            defaultValue = "1",
            description = "Number of replica groups in the local cluster (default: ${DEFAULT-VALUE}).")
    int groups;

    @Option(
            names = "--server-jvm",
            paramLabel = "OPTION",
            description = "JVM option for the local servers. Can be repeated.")
    List<String> serverJvm = List.of();

    @Option(
            names = "--server-setting",
            paramLabel = "KEY=VALUE",
            description = "Setting for the local servers. Can be repeated.")
    List<String> serverSettings = List.of();

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description = "Keep the data and logs of the local servers in this directory.")
    @Nullable Path dataDir;

    @Option(
            names = "--output",
            defaultValue = "text",
            description = "Output format: text, or json on one line (default: ${DEFAULT-VALUE}).")
    Output output = Output.TEXT;
}
