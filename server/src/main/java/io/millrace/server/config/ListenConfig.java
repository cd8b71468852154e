package io.millrace.server.config;

import io.millrace.common.net.Endpoint;

/** Listening addresses. */
public record ListenConfig(
        @Setting(doc = "The local address to listen on. The default is the loopback address.", fallback = "127.0.0.1")
        String host,

        @Setting(doc = "The port of the public and internal gRPC APIs.", fallback = "7400")
        int grpcPort,

        @Setting(doc = "The port for replication between servers.", fallback = "7401")
        int raftPort,

        @Setting(
                doc = "The port of the metrics and health endpoints, which use plain HTTP and expose no" + " records.",
                fallback = "7402")
        int adminPort,

        @Setting(doc = "The local address of the metrics and health endpoints. The default is `listen.host`.")
        String adminHost,

        @Setting(
                doc = "The host name or address that clients and other servers use to reach this server. The"
                        + " default is `listen.host`.")
        String advertisedHost,

        @Setting(
                doc = "If `true`, the server may listen on a non-loopback address without TLS. Use this only in"
                        + " trusted networks.",
                fallback = "false")
        boolean insecure,

        @Setting(doc = "The address of the Raft port, if it differs from `listen.host`.")
        String raftHost) {

    private static final String ANY_V4 = "0.0.0.0";
    private static final String ANY_V6 = "::";

    public ListenConfig {
        Check.that(!host.isBlank(), "host", "is empty; use 127.0.0.1, or an address of this machine");
        host = Endpoint.withoutBrackets(host);
        adminHost = Endpoint.withoutBrackets(adminHost);
        raftHost = Endpoint.withoutBrackets(raftHost);
        advertisedHost = Endpoint.withoutBrackets(advertisedHost);
        Check.port("grpc-port", grpcPort);
        Check.port("raft-port", raftPort);
        Check.port("admin-port", adminPort);
        Check.that(
                !advertisedHost.isBlank() || !(host.equals(ANY_V4) || host.equals(ANY_V6)),
                "advertised-host",
                "is not set but the server listens on all addresses (" + host
                        + "); specify the name or address at which clients and other servers reach it");
        String others = advertisedHost.isBlank() ? host : advertisedHost;
        Check.that(
                Endpoint.isHost(others),
                advertisedHost.isBlank() ? "host" : "advertised-host",
                "'" + others
                        + "' is not the name or address of a host; names have letters, digits, '-' and '.', and"
                        + " the port is a separate setting");
    }

    /** Host that others use. */
    public String advertised() {
        return advertisedHost.isBlank() ? host : advertisedHost;
    }

    /** Host of the metrics and health pages. */
    public String adminHostOrHost() {
        return adminHost.isBlank() ? host : adminHost;
    }

    /** Returns the address of the Raft port. */
    public String raftHostOrHost() {
        return raftHost.isBlank() ? host : raftHost;
    }
}
