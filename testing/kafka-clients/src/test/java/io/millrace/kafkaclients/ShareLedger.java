package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What the consumers of one partition have done, in the order of one logical clock. Thread-safe. */
final class ShareLedger {
    private final Map<Long, Long> confirmed = new HashMap<>();
    private final Map<Long, Long> accepted = new HashMap<>();
    private final List<Long> returned = new ArrayList<>();
    private long clock;

    synchronized long now() {
        return ++clock;
    }

    synchronized void delivered(long offset, long requestedAt) {
        if (confirmed.getOrDefault(offset, Long.MAX_VALUE) < requestedAt) {
            returned.add(offset);
        }
    }

    /** Notes an acceptance that is about to be sent, and whose outcome may stay unknown. */
    synchronized void accepting(long offset) {
        accepted.putIfAbsent(offset, now());
    }

    /** Notes that an acceptance or a rejection is stored. */
    synchronized void confirmed(long offset) {
        confirmed.putIfAbsent(offset, now());
    }

    /** Forgets what a backup need not have, or cannot have. */
    synchronized void restore(long backupStart, long backupEnd) {
        confirmed.values().removeIf(time -> time > backupStart);
        accepted.values().removeIf(time -> time > backupEnd);
    }

    synchronized int confirmations() {
        return confirmed.size();
    }

    synchronized void check(Set<Long> stored, Set<Long> discarded) {
        assertThat(returned).as("confirmed records that have returned").isEmpty();
        assertThat(stored.stream().filter(offset -> !accepted.containsKey(offset) && !discarded.contains(offset)))
                .as("records that were neither accepted nor discarded")
                .isEmpty();
    }
}
