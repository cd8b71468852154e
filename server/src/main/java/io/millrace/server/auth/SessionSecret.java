package io.millrace.server.auth;

import io.millrace.common.env.RandomSource;
import io.millrace.common.hash.Pbkdf2;
import io.millrace.server.config.OidcConfig;
import io.millrace.server.config.Secret;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** What servers sign the sessions of people with whom the identity provider knows. */
public final class SessionSecret {

    private static final int BYTES = 32;

    private SessionSecret() {}

    /**
     * The same on all servers of the cluster; another one when they ask another provider.
     *
     * @param iterations the count of PBKDF2, which slows down whoever has a session and tries secrets on it
     */
    public static String of(Secret cluster, OidcConfig provider, int iterations) {
        byte[] salt =
                ("millrace console " + provider.issuer() + " " + provider.clientId()).getBytes(StandardCharsets.UTF_8);
        return HexFormat.of().formatHex(Pbkdf2.stretch(cluster.value(), salt, iterations, Byte.SIZE * BYTES));
    }

    /** For a server without others: sessions end with its process. */
    public static String random(RandomSource random) {
        byte[] bytes = new byte[BYTES];
        random.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }
}
