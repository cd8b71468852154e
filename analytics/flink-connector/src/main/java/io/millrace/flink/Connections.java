package io.millrace.flink;

import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceClientBuilder;
import java.nio.file.Path;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ReadableConfig;

/** Creates clients from options. Without credentials, a client uses the environment variables of its process. */
public final class Connections {
    private Connections() {}

    /** Returns a client, which the caller must close. */
    public static MillraceClient open(ReadableConfig options) {
        check(options);
        MillraceClientBuilder builder = MillraceClient.builder().endpoint(options.get(MillraceOptions.ENDPOINT));
        String authorities = options.get(MillraceOptions.TLS_CA);
        String certificate = options.get(MillraceOptions.TLS_CERT);
        if (certificate != null && authorities == null) {
            builder.tls(Path.of(certificate), Path.of(options.get(MillraceOptions.TLS_KEY)));
        } else if (certificate != null) {
            builder.tls(Path.of(authorities), Path.of(certificate), Path.of(options.get(MillraceOptions.TLS_KEY)));
        } else if (authorities != null) {
            builder.tls(Path.of(authorities));
        } else if (options.get(MillraceOptions.TLS)) {
            builder.tls();
        }
        if (options.get(MillraceOptions.ANONYMOUS)) {
            builder.anonymous();
        }
        options.getOptional(MillraceOptions.TOKEN_FILE).ifPresent(file -> builder.tokenFile(Path.of(file)));
        options.getOptional(MillraceOptions.ACCESS_KEY_ID)
                .ifPresent(id -> builder.accessKey(id, options.get(MillraceOptions.SECRET_ACCESS_KEY)));
        return builder.build();
    }

    static void check(ReadableConfig options) {
        requires(options, MillraceOptions.TLS_CERT, MillraceOptions.TLS_KEY);
        requires(options, MillraceOptions.TLS_KEY, MillraceOptions.TLS_CERT);
        requires(options, MillraceOptions.ACCESS_KEY_ID, MillraceOptions.SECRET_ACCESS_KEY);
        requires(options, MillraceOptions.SECRET_ACCESS_KEY, MillraceOptions.ACCESS_KEY_ID);
    }

    private static void requires(ReadableConfig options, ConfigOption<String> given, ConfigOption<String> needed) {
        if (options.getOptional(given).isPresent()
                && options.getOptional(needed).isEmpty()) {
            throw new IllegalArgumentException("the option '" + given.key() + "' also needs '" + needed.key() + "'");
        }
    }
}
