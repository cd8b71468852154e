package io.millrace.common.auth;

import java.util.Locale;
import java.util.regex.Pattern;

/** Whether a host is this machine, by its text alone: no name is looked up. */
public final class Loopback {

    private static final Pattern HOST = Pattern.compile("localhost|127(\\.[0-9]{1,3}){3}|::1|\\[::1]");

    private Loopback() {}

    /** @param host a name or an address, without a port */
    public static boolean isHost(String host) {
        return HOST.matcher(host.toLowerCase(Locale.ROOT)).matches();
    }
}
