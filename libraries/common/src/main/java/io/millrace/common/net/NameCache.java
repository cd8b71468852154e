package io.millrace.common.net;

import java.security.Security;

/**
 * How long this process believes what it was told about a name. The JVM reads security properties, which no option of the command line sets;
 * gRPC reads a system property of the same name. Here the option counts for both. A pod that moves is unknown for a moment and has another
 * address then, so it counts for names that are unknown too.
 */
public final class NameCache {

    private static final String SECONDS = "networkaddress.cache.ttl";
    private static final String SECONDS_WITHOUT_ANSWER = "networkaddress.cache.negative.ttl";

    private NameCache() {}

    /** Has no effect after the first look-up. */
    public static void configure() {
        String seconds = System.getProperty(SECONDS);
        if (seconds != null) {
            Security.setProperty(SECONDS, seconds);
            Security.setProperty(SECONDS_WITHOUT_ANSWER, System.getProperty(SECONDS_WITHOUT_ANSWER, seconds));
        }
    }
}
