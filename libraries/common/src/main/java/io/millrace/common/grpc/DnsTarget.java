package io.millrace.common.grpc;

import java.net.URI;
import java.net.URISyntaxException;

/** How gRPC is told to look a server's name up. */
public final class DnsTarget {

    private DnsTarget() {}

    /**
     * The target. A name such as {@code dns} in front of a port would be taken for a scheme without it, and the brackets of IPv6 addresses
     * must be escaped.
     *
     * @param endpoint {@code host:port}
     */
    public static String of(String endpoint) {
        try {
            return new URI("dns", "", "/" + endpoint, null).toASCIIString();
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException("'" + endpoint + "' is not host:port", e);
        }
    }
}
