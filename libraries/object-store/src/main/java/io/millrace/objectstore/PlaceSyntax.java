package io.millrace.objectstore;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** What the texts of all kinds of places have in common. */
final class PlaceSyntax {

    /** A longer value may be a key in the wrong option. */
    private static final int MAX_SHOWN_OPTION = 32;

    private PlaceSyntax() {}

    /** An unknown option may be a secret, which must not reach a log. */
    static String withoutOptions(String written) {
        return written.replaceFirst("(?s)\\?.*", "");
    }

    /**
     * Reads the options after the first question mark.
     *
     * @param known a regular expression for the value of each option
     * @param advice how the options are written
     */
    static Map<String, String> options(String written, Map<String, String> known, String advice) {
        Map<String, String> options = new LinkedHashMap<>();
        int question = written.indexOf('?');
        if (question < 0) {
            return options;
        }
        for (String option : written.substring(question + 1).split("&", 0)) {
            String[] pair = option.split("=", 2);
            String values = known.get(pair[0]);
            if (pair.length != 2 || values == null || !pair[1].matches(values)) {
                throw new IllegalArgumentException("'" + withoutOptions(written) + "' has the option '"
                        + (values == null || option.length() > MAX_SHOWN_OPTION ? pair[0] : option) + "'; use "
                        + advice);
            }
            options.put(pair[0], pair[1]);
        }
        return options;
    }

    /** Returns empty unless the text is a URL with a host. */
    static Optional<URI> url(String text) {
        try {
            return Optional.of(new URI(text)).filter(url -> url.getHost() != null && url.getRawFragment() == null);
        } catch (URISyntaxException notOne) {
            return Optional.empty();
        }
    }
}
