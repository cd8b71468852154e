package io.millrace.cli.server;

import io.millrace.cli.input.EndpointConverter;
import io.millrace.cli.terminal.Verbosity;
import io.millrace.common.net.Endpoint;
import io.millrace.server.config.ServerConfig;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** For commands that ask every server of a cluster as one of them: where the cluster is, and with whose settings. */
public final class ServersOptions {

    @Mixin
    private final SettingsOptions settings = new SettingsOptions();

    @Option(
            names = "--endpoint",
            split = "[,;\\s]+",
            splitSynopsisLabel = ",",
            paramLabel = "HOST:PORT",
            converter = EndpointConverter.class,
            defaultValue = "${env:MILLRACE_ENDPOINT}",
            description = "Address of any server in the cluster, or a comma-separated list (default: "
                    + "MILLRACE_ENDPOINT, or else the controllers in the settings).")
    private List<Endpoint> endpoints = List.of();

    /** Loads the settings. */
    public ServerConfig load() {
        return settings.load();
    }

    /** Servers that know the others; empty: the controllers of the settings do. */
    public List<String> endpoints() {
        return endpoints == null
                ? List.of()
                : endpoints.stream().map(Endpoint::toString).toList();
    }

    /** How much to say. */
    public Verbosity verbosity() {
        return settings.verbosity();
    }
}
