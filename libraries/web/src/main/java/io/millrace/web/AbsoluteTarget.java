package io.millrace.web;

/** The target of a request that names the whole URI, as clients of proxies do: {@code POST http://host:4567/ HTTP/1.1} (RFC 9112). */
final class AbsoluteTarget {

    private static final String AUTHORITY = "://";

    private AbsoluteTarget() {}

    /** Path and query of the URI. */
    static String path(String uri) {
        int end = uri.indexOf(AUTHORITY) + AUTHORITY.length();
        while (end < uri.length() && uri.charAt(end) != '/' && uri.charAt(end) != '?') {
            end++;
        }
        String rest = uri.substring(end);
        return rest.startsWith("/") ? rest : "/" + rest;
    }
}
