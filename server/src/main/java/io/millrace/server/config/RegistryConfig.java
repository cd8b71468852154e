package io.millrace.server.config;

import io.millrace.registry.WriteAccess;

/** The REST port of the schema registry. */
public record RegistryConfig(
        @Setting(
                doc =
                        "The port for clients of the schema registry, for example 8081. A value of 0 disables it. The port uses"
                                + " HTTPS if `tls` is configured, and plain HTTP otherwise.",
                fallback = "0")
        int port,

        @Setting(
                doc = "Who may [write records](../build/http-writes.md) on that port, within their permissions."
                        + " `authenticated` requires credentials. `anonymous` also accepts requests without them,"
                        + " unless `security.authentication` rejects those. `disabled` accepts none.",
                fallback = "authenticated")
        WriteAccess writes) {

    public RegistryConfig {
        Check.between(0, 65_535, "port", port);
    }

    /** Returns whether this server opens the port. */
    public boolean isEnabled() {
        return port != 0;
    }
}
