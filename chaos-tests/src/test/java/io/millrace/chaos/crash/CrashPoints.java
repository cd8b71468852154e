package io.millrace.chaos.crash;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Chooses where traces are cut. Nearly all operations are appends to the log, so a uniform choice would miss the steps that
 * happen once. Instead, the {@linkplain Operation#kind kind} that was tried most rarely goes first. Many kinds belong to a start
 * or a stop, when nothing is in flight, so every third point is uniform after all. Not thread-safe.
 */
final class CrashPoints {
    /** No recovery reads these files. */
    private static final Pattern IRRELEVANT = Pattern.compile("/LOG|OPTIONS|LOCK|\\.lock|sync-probe|access-log");

    private final Map<String, Integer> tries = new HashMap<>();

    /** Returns the indexes of operations after which to crash. */
    List<Integer> choose(Trace trace, int count, Random random) {
        Map<String, List<Integer>> byKind = new TreeMap<>();
        for (int i = trace.inherited(); i < trace.operations().size(); i++) {
            Operation operation = trace.operations().get(i);
            if (!IRRELEVANT.matcher(operation.path()).find()) {
                byKind.computeIfAbsent(operation.kind(), kind -> new ArrayList<>())
                        .add(i);
            }
        }
        List<String> kinds = new ArrayList<>(byKind.keySet());
        kinds.forEach(kind -> tries.putIfAbsent(kind, 0));
        Collections.shuffle(kinds, random);
        List<Integer> points = new ArrayList<>();
        while (points.size() < count) {
            if (points.size() % 3 == 2) {
                points.add(random.nextInt(trace.inherited(), trace.operations().size()));
                continue;
            }
            String kind = Collections.min(kinds, Comparator.comparing(tries::get));
            tries.merge(kind, 1, Integer::sum);
            List<Integer> candidates = byKind.get(kind);
            points.add(candidates.get(random.nextInt(candidates.size())));
        }
        return points;
    }

    /** Returns the index of an append to a log that spans several pages, if there is one. */
    static Optional<Integer> longAppend(Trace trace, Random random) {
        List<Integer> appends = IntStream.range(
                        trace.inherited(), trace.operations().size())
                .filter(i -> trace.operations().get(i).path().contains("/log_inprogress_"))
                .filter(i -> trace.operations().get(i).data().length > 2 * Contents.PAGE)
                .boxed()
                .toList();
        return appends.isEmpty() ? Optional.empty() : Optional.of(appends.get(random.nextInt(appends.size())));
    }

    @Override
    public String toString() {
        return tries.values().stream().filter(count -> count > 0).count() + " of " + tries.size()
                + " kinds of operation";
    }
}
