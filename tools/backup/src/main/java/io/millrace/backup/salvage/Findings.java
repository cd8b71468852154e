package io.millrace.backup.salvage;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** What a salvage has found out about missing records, in sentences. One thread. */
final class Findings {
    private final Set<String> doubts = new LinkedHashSet<>();
    private final Set<String> losses = new LinkedHashSet<>();

    /** Notes something that the remains cannot rule out, and that is normal for them. */
    void doubt(String sentence) {
        doubts.add(sentence);
    }

    /** Notes a loss that the operator has to accept, because other remains might avoid it. */
    void loss(String sentence) {
        losses.add(sentence);
    }

    List<String> doubts() {
        return List.copyOf(doubts);
    }

    List<String> losses() {
        return List.copyOf(losses);
    }
}
