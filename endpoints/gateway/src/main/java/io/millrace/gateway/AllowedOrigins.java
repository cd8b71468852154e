package io.millrace.gateway;

import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The web pages that may call the gateway, by the Origin header that browsers add. Other programs send none.
 *
 * @param origins each {@code SCHEME://HOST}, with {@code :PORT} or {@code :*} for any port; or {@code *} for all
 */
public record AllowedOrigins(List<String> origins) {
    private static final Pattern FORM =
            Pattern.compile("\\*|[a-z][a-z0-9+.-]*://([a-z0-9._-]+|\\[[0-9a-f:.]+])(:([0-9]{1,5}|\\*))?");
    private static final Pattern PORT = Pattern.compile(":[0-9]+$");

    /** Every page. */
    public static final AllowedOrigins ANY = new AllowedOrigins(List.of("*"));

    /** @throws IllegalArgumentException that names an element which is no origin */
    public AllowedOrigins {
        origins = origins.stream().map(AllowedOrigins::normalized).toList();
    }

    /** As browsers write it: in lower case, without a slash at the end and without the default port. */
    private static String normalized(String written) {
        String origin = written.toLowerCase(Locale.ROOT).replaceFirst("/$", "");
        if (!FORM.matcher(origin).matches()) {
            throw new IllegalArgumentException(
                    "'" + written
                            + "' is not an origin; write https://app.example.com, http://localhost:* for any port, or * for all");
        }
        return origin.replaceFirst("^(http://.*):80$", "$1").replaceFirst("^(https://.*):443$", "$1");
    }

    public boolean isAny() {
        return origins.contains("*");
    }

    /** @param origin value of a request's Origin header */
    public boolean allows(String origin) {
        String given = origin.toLowerCase(Locale.ROOT);
        return isAny()
                || origins.contains(given)
                || origins.contains(PORT.matcher(given).replaceFirst("") + ":*");
    }
}
