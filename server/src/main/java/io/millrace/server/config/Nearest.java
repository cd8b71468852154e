package io.millrace.server.config;

import io.millrace.common.text.EditDistance;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/** Finds the name that somebody most likely meant. */
final class Nearest {

    private Nearest() {}

    /** The candidate with the fewest edits away, if that is less than half of the text. */
    static Optional<String> to(String text, Collection<String> candidates) {
        return candidates.stream()
                .min(Comparator.comparingInt(candidate -> distance(text, candidate)))
                .filter(best -> distance(text, best) * 2 < Math.max(text.length(), 3));
    }

    /** Levenshtein distance, but a key without its section is as near as one with it. */
    static int distance(String text, String candidate) {
        int whole = EditDistance.between(text, candidate);
        int dot = candidate.lastIndexOf('.');
        boolean lastPartOnly = dot >= 0 && text.indexOf('.') < 0;
        return lastPartOnly ? Math.min(whole, 1 + EditDistance.between(text, candidate.substring(dot + 1))) : whole;
    }
}
