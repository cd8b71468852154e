package io.millrace.common.error;

/**
 * An argument of a log line that a support bundle may show, whereas it omits plain strings. A text is safe if it holds no records,
 * keys or secrets. That is true of the names of resources and settings, and of every sentence that the cluster's status shows. The bundle
 * still removes URLs and the configured secrets from it.
 *
 * @param full what the server's own log shows
 * @param safe what a support bundle shows
 */
public record SafeText(String full, String safe) {

    /** Declares a whole text safe. */
    public static SafeText of(String text) {
        return new SafeText(text, text);
    }

    @Override
    public String toString() {
        return full;
    }
}
