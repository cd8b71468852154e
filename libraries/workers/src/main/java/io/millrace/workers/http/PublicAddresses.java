package io.millrace.workers.http;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Addresses that mean the same host for everybody. All others belong to this machine, to its network or to its cloud: see the IANA registries of
 * special-purpose addresses (RFC 6890).
 */
final class PublicAddresses {

    private static final List<Network> SPECIAL = networks(
            "0.0.0.0/8",
            "10.0.0.0/8",
            "100.64.0.0/10",
            "127.0.0.0/8",
            "169.254.0.0/16",
            "172.16.0.0/12",
            "192.0.0.0/24",
            "192.0.2.0/24",
            "192.88.99.0/24",
            "192.168.0.0/16",
            "198.18.0.0/15",
            "198.51.100.0/24",
            "203.0.113.0/24",
            "224.0.0.0/3",
            // Looks public, and is the machine that an Azure VM runs on.
            "168.63.129.16",
            "2001::/23",
            "2001:db8::/32",
            "3fff::/20");

    private static final Network GLOBAL_UNICAST = Network.of("2000::/3");

    /** NAT64 (RFC 6052): the last four bytes are an address of version 4. */
    private static final Network TRANSLATED = Network.of("64:ff9b::/96");

    /** 6to4 (RFC 3056): so are the four behind the first two. */
    private static final Network TUNNELLED = Network.of("2002::/16");

    private PublicAddresses() {}

    private static List<Network> networks(String... texts) {
        return Stream.of(texts).map(Network::of).toList();
    }

    static boolean has(InetAddress address) {
        if (TRANSLATED.contains(address)) {
            return has(part(address, 12));
        }
        if (TUNNELLED.contains(address)) {
            return has(part(address, 2));
        }
        boolean special = SPECIAL.stream().anyMatch(network -> network.contains(address));
        return !special && (address.getAddress().length == 4 || GLOBAL_UNICAST.contains(address));
    }

    private static InetAddress part(InetAddress address, int from) {
        try {
            return InetAddress.getByAddress(Arrays.copyOfRange(address.getAddress(), from, from + 4));
        } catch (UnknownHostException e) {
            throw new IllegalStateException("four bytes are an address", e);
        }
    }
}
