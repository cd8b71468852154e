package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.millrace.common.env.RandomSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Draws changes to the rows of a few keys, and knows the map that they must leave. The column {@code id} numbers the changes. */
final class KeyModel {

    static final String COLUMNS = "k text, id integer, big text, good boolean";

    private static final int KEYS_PER_LANE = 6;
    private static final String ABSENT = "";

    private enum Kind {
        WRITE,
        KEEP_BIG,
        DELETE,
        MOVE,
        BAD
    }

    /** @param from the key that a move leaves */
    private record Change(int id, Kind kind, String key, String from) {}

    private final List<Change> changes = new ArrayList<>();

    /** The highest change that each key has had in the table. */
    private final Map<String, Integer> highest = new HashMap<>();

    private Set<String> present = Set.of();

    /** Returns the payload of a change to one of the keys that only the shards of a lane have. */
    String newChange(int id, int lane, RandomSource random) {
        Kind kind = random.nextInt(2) == 0 ? Kind.WRITE : Kind.values()[random.nextInt(Kind.values().length)];
        Change change = new Change(
                id, kind, lane + "-" + random.nextInt(KEYS_PER_LANE), lane + "-" + random.nextInt(KEYS_PER_LANE));
        changes.add(change);
        String big = kind == Kind.KEEP_BIG ? "__debezium_unavailable_value" : "big" + id;
        String row = "{'k': '%s', 'id': %d, 'big': '%s', 'good': %s}"
                .formatted(change.key(), id, big, kind == Kind.BAD ? "7" : "true");
        String payload = switch (kind) {
            case DELETE -> "{'op': 'd', 'source': {}, 'after': null, 'before': " + row + "}";
            case MOVE -> "{'op': 'u', 'source': {}, 'before': {'k': '" + change.from() + "'}, 'after': " + row + "}";
            default -> row;
        };
        return payload.replace('\'', '"');
    }

    /** Checks that a commit has left each key with at most one row, which is not an earlier or a deleted one. */
    void checkProgress(List<OtherEngine.Row> rows) {
        assertThat(rows).extracting(row -> row.text("k")).doesNotHaveDuplicates();
        for (OtherEngine.Row row : rows) {
            String key = row.text("k");
            int id = Integer.parseInt(row.text("id"));
            assertThat(id)
                    .as("the change in the row of " + key)
                    .isGreaterThanOrEqualTo(highest.getOrDefault(key, -1) + (present.contains(key) ? 0 : 1));
            highest.put(key, id);
        }
        present = rows.stream().map(row -> row.text("k")).collect(Collectors.toSet());
    }

    /**
     * Compares the table with the map.
     *
     * @param errors the changes in the error output
     * @param lost the changes that a restore has lost, and that may or may not have been delivered
     */
    void checkEnd(List<OtherEngine.Row> rows, List<Integer> errors, Set<Integer> lost) {
        checkProgress(rows);
        assertThat(errors).as("errors").doesNotHaveDuplicates();
        // The possible rows of each key, as "id big". Without lost changes there is one.
        Map<String, Set<String>> map = new TreeMap<>();
        for (Change change : changes) {
            Set<String> before = map.getOrDefault(change.key(), Set.of(ABSENT));
            boolean isLost = lost.contains(change.id());
            if (errors.contains(change.id())) {
                assertThat(change.kind() == Kind.BAD || (change.kind() == Kind.KEEP_BIG && before.contains(ABSENT)))
                        .as(change + " may be rejected")
                        .isTrue();
                continue;
            }
            Set<String> after = switch (change.kind()) {
                case WRITE, MOVE -> Set.of(change.id() + " big" + change.id());
                case DELETE -> Set.of(ABSENT);
                case BAD -> Set.of();
                case KEEP_BIG ->
                    before.stream()
                            .filter(row -> !row.equals(ABSENT))
                            .map(row -> change.id() + row.substring(row.indexOf(' ')))
                            .collect(Collectors.toSet());
            };
            assertThat(isLost || !after.isEmpty())
                    .as(change + " must be in the error output")
                    .isTrue();
            if (change.kind() == Kind.MOVE && !change.from().equals(change.key())) {
                map.compute(
                        change.from(),
                        (key, old) -> isLost && old != null ? union(old, Set.of(ABSENT)) : Set.of(ABSENT));
            }
            map.put(change.key(), isLost ? union(before, after) : after);
        }
        Map<String, String> table = rows.stream()
                .collect(Collectors.toMap(row -> row.text("k"), row -> row.text("id") + " " + row.text("big")));
        assertThat(map.keySet()).containsAll(table.keySet());
        map.forEach((key, possible) -> assertThat(table.getOrDefault(key, ABSENT))
                .as("the row of " + key)
                .isIn(possible));
    }

    private static Set<String> union(Set<String> some, Set<String> others) {
        return Sets.union(some, others).immutableCopy();
    }
}
