package io.millrace.access.policy;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Addresses that begin with the same bits.
 *
 * @param address 4 or 16 bytes
 * @param bits how many of them count
 */
record IpRange(byte[] address, int bits) {

    private static final Pattern V4 = Pattern.compile("(\\d{1,3})\\.(\\d{1,3})\\.(\\d{1,3})\\.(\\d{1,3})");
    private static final Pattern GROUP = Pattern.compile("[0-9a-fA-F]{1,4}");
    private static final int V6_GROUPS = 8;

    /** One address, or several as {@code 10.0.0.0/8} and {@code 2001:db8::/32}; null when it is neither. */
    static @Nullable IpRange parse(String text) {
        int slash = text.indexOf('/');
        byte[] address = address(slash < 0 ? text : text.substring(0, slash));
        if (address == null) {
            return null;
        }
        int most = address.length * Byte.SIZE;
        if (slash < 0) {
            return new IpRange(address, most);
        }
        String prefix = text.substring(slash + 1);
        return prefix.matches("\\d{1,3}") && Integer.parseInt(prefix) <= most
                ? new IpRange(address, Integer.parseInt(prefix))
                : null;
    }

    /** Whether all addresses of the other one are of this one. */
    boolean contains(IpRange other) {
        if (other.address.length != address.length || other.bits < bits) {
            return false;
        }
        for (int bit = 0; bit < bits; bit += Byte.SIZE) {
            int ignored = Math.max(0, bit + Byte.SIZE - bits);
            int index = bit / Byte.SIZE;
            if ((address[index] & 0xff) >> ignored != (other.address[index] & 0xff) >> ignored) {
                return false;
            }
        }
        return true;
    }

    private static byte @Nullable [] address(String text) {
        return text.indexOf(':') < 0 ? v4(text) : v6(text);
    }

    private static byte @Nullable [] v4(String text) {
        Matcher matcher = V4.matcher(text);
        if (!matcher.matches()) {
            return null;
        }
        byte[] address = new byte[4];
        for (int i = 0; i < address.length; i++) {
            int number = Integer.parseInt(matcher.group(i + 1));
            if (number > 0xff) {
                return null;
            }
            address[i] = (byte) number;
        }
        return address;
    }

    private static byte @Nullable [] v6(String text) {
        int gap = text.indexOf("::");
        String[] head = groups(gap < 0 ? text : text.substring(0, gap));
        String[] tail = groups(gap < 0 ? "" : text.substring(gap + 2));
        int given = head.length + tail.length;
        if (gap < 0 ? given != V6_GROUPS : given >= V6_GROUPS) {
            return null;
        }
        byte[] address = new byte[V6_GROUPS * 2];
        return put(address, 0, head) && put(address, V6_GROUPS - tail.length, tail) ? address : null;
    }

    private static String[] groups(String text) {
        return text.isEmpty() ? new String[0] : text.split(":", -1);
    }

    private static boolean put(byte[] address, int start, String[] groups) {
        for (int i = 0; i < groups.length; i++) {
            if (!GROUP.matcher(groups[i]).matches()) {
                return false;
            }
            int number = Integer.parseInt(groups[i], 16);
            address[2 * (start + i)] = (byte) (number >> Byte.SIZE);
            address[2 * (start + i) + 1] = (byte) number;
        }
        return true;
    }
}
