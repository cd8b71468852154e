package io.millrace.common.tls;

/**
 * A client that goes on with an earlier TLS session is not asked for its certificate again. It could come back for two days after that
 * has expired, or after nobody trusts it any more.
 */
public final class SessionResumption {

    private SessionResumption() {}

    /**
     * Forbids it on the ports of this process, before the first TLS context is made. A property of the JDK
     * (JSSE reference guide, "Resuming Session Without Server-Side State") that Netty goes by as well; there is no other switch for TLS 1.3.
     */
    public static void forbid() {
        System.setProperty("jdk.tls.server.enableSessionTicketExtension", "false");
    }
}
