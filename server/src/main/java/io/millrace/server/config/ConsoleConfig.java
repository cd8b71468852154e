package io.millrace.server.config;

import java.util.regex.Pattern;

/** The console: the cluster in a browser. */
public record ConsoleConfig(
        @Setting(
                doc = "The port of the console, for example 7405. A value of 0 disables it. The console uses"
                        + " HTTPS if `tls` is configured, and plain HTTP otherwise.",
                fallback = "0")
        int port,

        @Setting(
                doc = "The URL at which users open the console, such as `https://streams.example.com`. Set it"
                        + " if a proxy does not forward the `Host` header. When it is set, all users must sign in"
                        + " unless `security.authentication` is `optional` or `report`.")
        String url) {

    private static final Pattern URL = Pattern.compile("https?://[^/?#\\s]+");

    public ConsoleConfig {
        Check.between(0, 65_535, "port", port);
        Check.that(
                url.isEmpty() || URL.matcher(url).matches(),
                "url",
                "'" + url + "' is not an address without a path, like https://streams.example.com");
    }

    /** Whether this server has one. */
    public boolean isEnabled() {
        return port != 0;
    }
}
