package io.millrace.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The numbers at the end of a query's UIDs. They tell apart operators whose state has the same form, such as two counts
 * that differ only in their filters. A run numbers them in the order of its plan, as earlier versions do, so an
 * operator of a changed query may have had another number in the checkpoint.
 *
 * @param entries one for each operator, in the order of the plan
 */
record OperatorNumbers(List<Entry> entries) {
    /**
     * What is known of an operator. The texts are hashes.
     *
     * @param identity of everything that gives its state a meaning
     * @param targets of the tables that its rows reach
     * @param steps of the operators before it, including their filters and expressions
     */
    record Traits(String identity, String targets, String steps) {}

    record Entry(Traits traits, int number) {}

    static OperatorNumbers inOrder(List<Traits> operators) {
        return new OperatorNumbers(List.of()).find(operators);
    }

    static OperatorNumbers parse(String text) {
        return new OperatorNumbers(text.lines()
                .map(line -> line.split(" ", -1))
                .map(words -> new Entry(new Traits(words[0], words[1], words[2]), Integer.parseInt(words[3])))
                .toList());
    }

    String text() {
        return entries.stream()
                .map(entry -> entry.traits.identity + " " + entry.traits.targets + " " + entry.traits.steps + " "
                        + entry.number + "\n")
                .collect(Collectors.joining());
    }

    /** Returns the numbers that a later run's operators have here. One that is not recognized gets an unused number. */
    OperatorNumbers find(List<Traits> operators) {
        Matching matching = new Matching(entries, operators);
        matching.pair((a, b) -> a.targets.equals(b.targets) && a.steps.equals(b.steps), false);
        matching.pair((a, b) -> a.targets.equals(b.targets), true);
        matching.pair((a, b) -> a.steps.equals(b.steps), true);
        matching.pair((a, b) -> isAlone(a, operators), true);
        List<Entry> next = new ArrayList<>();
        List<Entry> used = new ArrayList<>(entries);
        for (int i = 0; i < operators.size(); i++) {
            Traits traits = operators.get(i);
            next.add(new Entry(traits, matching.numbers[i] > 0 ? matching.numbers[i] : highest(traits, used) + 1));
            used.add(next.get(i));
        }
        return new OperatorNumbers(next);
    }

    private boolean isAlone(Traits traits, List<Traits> operators) {
        return Stream.concat(operators.stream(), entries.stream().map(Entry::traits))
                        .filter(other -> other.identity.equals(traits.identity))
                        .count()
                == 2;
    }

    private static int highest(Traits traits, List<Entry> used) {
        return used.stream()
                .filter(entry -> entry.traits.identity.equals(traits.identity))
                .mapToInt(Entry::number)
                .max()
                .orElse(0);
    }

    private static final class Matching {
        private final List<Entry> free;
        private final List<Traits> operators;
        /** 0 for an operator that has no earlier one yet. */
        private final int[] numbers;

        Matching(List<Entry> earlier, List<Traits> operators) {
            free = new ArrayList<>(earlier);
            this.operators = operators;
            numbers = new int[operators.size()];
        }

        /** @param mustBeUnique whether a pair counts only if neither side is alike to anything else that is unpaired */
        void pair(BiPredicate<Traits, Traits> alike, boolean mustBeUnique) {
            BiPredicate<Traits, Traits> fits = alike.and((a, b) -> a.identity.equals(b.identity));
            for (int i = 0; i < numbers.length; i++) {
                Traits traits = operators.get(i);
                List<Entry> candidates = free.stream()
                        .filter(entry -> fits.test(traits, entry.traits))
                        .toList();
                if (numbers[i] > 0 || candidates.isEmpty()) {
                    continue;
                }
                Entry first = candidates.get(0);
                long rivals = IntStream.range(0, numbers.length)
                        .filter(other -> numbers[other] == 0 && fits.test(operators.get(other), first.traits))
                        .count();
                if (!mustBeUnique || (candidates.size() == 1 && rivals == 1)) {
                    numbers[i] = first.number;
                    free.remove(first);
                }
            }
        }
    }
}
