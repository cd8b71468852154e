package io.millrace.cli.terminal;

import io.millrace.common.text.EditDistance;
import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/** Finds the name that somebody most likely meant. */
public final class NearestName {

    private NearestName() {}

    /** The candidate with the fewest typing mistakes, if there are few enough to be one's meaning. */
    public static Optional<String> of(String typed, Collection<String> candidates) {
        int most = Math.max(1, typed.length() / 3);
        return candidates.stream()
                .filter(candidate -> mistakes(typed, candidate) <= most || isPart(typed, candidate))
                .min(Comparator.comparingInt((String candidate) -> mistakes(typed, candidate))
                        .thenComparing(Comparator.naturalOrder()));
    }

    private static boolean isPart(String typed, String candidate) {
        return typed.length() >= 3 && candidate.toLowerCase(Locale.ROOT).contains(typed.toLowerCase(Locale.ROOT));
    }

    private static int mistakes(String typed, String candidate) {
        return EditDistance.between(typed.toLowerCase(Locale.ROOT), candidate.toLowerCase(Locale.ROOT));
    }
}
