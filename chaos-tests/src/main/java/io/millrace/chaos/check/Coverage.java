package io.millrace.chaos.check;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How often each {@link StorageEvent} has happened on all servers together. A history without lost records proves little if
 * no file was ever purged or packed, or if peers have replaced what one server lost. Immutable.
 */
public final class Coverage {
    private final Map<StorageEvent, Long> counts;

    private Coverage(Map<StorageEvent, Long> counts) {
        this.counts = counts;
    }

    /** Counts the events in the lines of servers' logs. */
    public static Coverage of(Stream<String> lines) {
        Map<StorageEvent, Long> counts = new EnumMap<>(StorageEvent.class);
        lines.forEach(line -> Stream.of(StorageEvent.values())
                .filter(event -> event.phrases().stream().anyMatch(line::contains))
                .forEach(event -> counts.merge(event, 1L, Long::sum)));
        return new Coverage(counts);
    }

    /** Leaves out what the same logs had before a history began. */
    public Coverage since(Coverage before) {
        Map<StorageEvent, Long> later = new EnumMap<>(StorageEvent.class);
        counts.forEach((event, count) -> later.put(event, count - before.count(event)));
        return new Coverage(later);
    }

    /** Returns those of the events that have not happened. */
    public List<StorageEvent> missing(Set<StorageEvent> wanted) {
        return wanted.stream().filter(event -> count(event) <= 0).sorted().toList();
    }

    /**
     * Returns what makes the history fail.
     *
     * @param wanted the events that it is meant to cover
     * @param corrupted whether the test has damaged files on purpose
     */
    public List<Finding> findings(Set<StorageEvent> wanted, boolean corrupted) {
        return Stream.concat(
                        missing(wanted).stream()
                                .map(event -> new Finding("uncovered", "no server has logged any " + event)),
                        Stream.of(StorageEvent.values())
                                .filter(event -> event.isCorruption() && !corrupted && count(event) > 0)
                                .map(event -> new Finding(
                                        "corruption",
                                        describe(event) + ", although the test has damaged no file; search the"
                                                + " servers' logs for " + event.phrases())))
                .toList();
    }

    private long count(StorageEvent event) {
        return counts.getOrDefault(event, 0L);
    }

    private String describe(StorageEvent event) {
        return event + " " + count(event);
    }

    @Override
    public String toString() {
        return Stream.of(StorageEvent.values()).map(this::describe).collect(Collectors.joining(", "));
    }
}
