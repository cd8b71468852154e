package io.millrace.server.config;

import java.util.regex.Pattern;

/** The console: the cluster in a browser. */
public record ConsoleConfig(
        @Setting(
                doc =
                        "Port of the console, 7405 for example; 0 for none. It speaks HTTPS where `tls` is set, and plain HTTP elsewhere.",
                fallback = "0")
        int port,

        @Setting(
                doc =
                        "Address at which people open the console, such as `https://streams.example.com`, where a proxy in front does"
                                + " not pass on the header `Host`. With it, everybody has to sign in, unless `security.authentication` is `optional` or `report`.")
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
