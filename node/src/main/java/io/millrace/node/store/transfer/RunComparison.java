package io.millrace.node.store.transfer;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.millrace.node.store.pack.Run;
import io.millrace.node.store.pack.RunTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Finds the offsets at which two replicas have packed the same blocks. Their runs begin at different offsets, but the sum of the digests
 * over a range is the same. So a range of any length is compared by its rows and the headers of the runs at its two ends, and a range
 * that differs is halved.
 */
final class RunComparison {

    private final NavigableMap<Long, Run> own = new TreeMap<>();
    private final RangeSet<Long> covered = TreeRangeSet.create();
    private final RunTable.Source ownPacks;
    private final RunTable.Source otherPacks;
    private final Map<Run, OptionalLong> otherDigests = new HashMap<>();
    private final RangeSet<Long> equal = TreeRangeSet.create();

    private RunComparison(RunTable.Source ownPacks, RunTable.Source otherPacks) {
        this.ownPacks = ownPacks;
        this.otherPacks = otherPacks;
    }

    /** Returns the ranges of those other runs whose blocks the own runs have too. Both lists are of one shard, in order. */
    static RangeSet<Long> equalRanges(
            List<Run> own, RunTable.Source ownPacks, List<Run> other, RunTable.Source otherPacks) {
        RunComparison comparison = new RunComparison(ownPacks, otherPacks);
        for (Run run : own) {
            comparison.own.put(run.from(), run);
            comparison.covered.add(run.range());
        }
        List<Run> candidates = other.stream()
                .filter(run -> comparison.covered.encloses(run.range()))
                .toList();
        int first = 0;
        for (int i = 1; i <= candidates.size(); i++) {
            if (i == candidates.size()
                    || candidates.get(i).from() != candidates.get(i - 1).to()) {
                comparison.compare(candidates.subList(first, i));
                first = i;
            }
        }
        return comparison.equal;
    }

    private void compare(List<Run> other) {
        Range<Long> range =
                other.get(0).range().span(other.get(other.size() - 1).range());
        OptionalLong ours = sum(own.subMap(own.floorKey(range.lowerEndpoint()), range.upperEndpoint()).values().stream()
                .map(run -> digest(run.within(range), ownPacks)));
        if (ours.isPresent()
                && ours.equals(sum(other.stream()
                        .map(run -> otherDigests.computeIfAbsent(run, it -> digest(it, otherPacks)))))) {
            equal.add(range);
        } else if (other.size() > 1) {
            compare(other.subList(0, other.size() / 2));
            compare(other.subList(other.size() / 2, other.size()));
        }
    }

    private static OptionalLong digest(Run run, RunTable.Source packs) {
        return run.isWhole()
                ? OptionalLong.of(run.digest())
                : RunTable.read(run, packs).digest();
    }

    private static OptionalLong sum(Stream<OptionalLong> digests) {
        return digests.reduce(
                OptionalLong.of(0),
                (a, b) -> a.isPresent() && b.isPresent()
                        ? OptionalLong.of(a.getAsLong() + b.getAsLong())
                        : OptionalLong.empty());
    }
}
