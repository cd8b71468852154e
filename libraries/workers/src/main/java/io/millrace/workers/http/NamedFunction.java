package io.millrace.workers.http;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A function that servers may call, as the operator names it: {@code NAME=URL}.
 *
 * @param name by which users call it
 * @param url where it is; may have credentials that users must not see
 */
public record NamedFunction(String name, URI url) {

    private static final Pattern FORM = Pattern.compile("([a-zA-Z0-9_-]{1,64})\\s*=\\s*(https?://\\S+)");

    /**
     * Reads one.
     *
     * @throws IllegalArgumentException that says what to write
     */
    public static NamedFunction parse(String written) {
        Matcher form = FORM.matcher(written.strip());
        try {
            if (form.matches() && new URI(form.group(2)).getHost() != null) {
                return new NamedFunction(form.group(1), new URI(form.group(2)));
            }
        } catch (URISyntaxException notOne) {
            // refused below
        }
        throw new IllegalArgumentException("'" + written + "' is not a function definition; write"
                + " NAME=https://functions.example.com/clean, with letters, digits," + " '-' and '_' in NAME");
    }

    /** As it was written. */
    @Override
    public String toString() {
        return name + "=" + url;
    }
}
