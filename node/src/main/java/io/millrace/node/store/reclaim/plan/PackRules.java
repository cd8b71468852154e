package io.millrace.node.store.reclaim.plan;

import io.millrace.node.store.pack.Pack;
import io.millrace.node.store.pack.Run;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Decides how large packs are, and which shards share one. Pure, except for its two suppliers.
 *
 * @param packBytes the size of a full pack, from which all other sizes follow
 * @param delay how long records wait if they are too few to fill a pack
 * @param allowed whether packing may begin, which needs the metadata that has the lifetimes
 * @param lifetimes how long the records of a stream stay on this disk, by the stream's UID
 */
public record PackRules(long packBytes, Duration delay, BooleanSupplier allowed, LongFunction<Duration> lifetimes) {

    private static final int MAX_LEVEL = 4;

    private static final int MAX_WAITING_PACKS = 4;

    /**
     * Limits the size of packs on a small disk. A pack is on disk twice while it is rewritten, and a disk that rejects writes has only a
     * twentieth left for that.
     *
     * @param diskBytes 0 if the size of the disk is not known
     */
    public static long packBytesOn(long diskBytes, long wantedBytes) {
        return diskBytes == 0 ? wantedBytes : Math.min(wantedBytes, Math.max(1 << 20, diskBytes / 32));
    }

    /** Shards that share packs, because their records expire together. */
    public record Company(long lifetimeMillis, List<Long> shardUids, long bytes) {}

    public long runBytes() {
        return Math.min(1 << 20, packBytes / 16);
    }

    /**
     * Returns whether packing a log file would gain nothing, because its blocks are read about as fast as runs and expire together. A
     * producer that is tuned for batches of 128 KiB reaches that size. If a rewrite would take the disk from busy writers, the full
     * batches of a default producer are large enough.
     *
     * @param blocks the number of its blocks, or a negative one if that is not known
     * @param streamUids the streams that have live records in it
     * @param slowsWriters whether writers are busy, and the rewrite no longer {@link #yields} to them
     */
    public boolean isFinal(long liveBytes, int blocks, LongStream streamUids, boolean slowsWriters) {
        return blocks > 0
                && liveBytes / blocks >= runBytes() * 3 / (slowsWriters ? 256 : 32)
                && streamUids.distinct().mapToObj(lifetimes).distinct().count() == 1;
    }

    /** Returns whether a rewrite waits for the end of a burst of writes, with which it would compete for the CPU and the disk. */
    public boolean yields(boolean writersAreBusy, long unpackedBytes, Pressure pressure) {
        return writersAreBusy && unpackedBytes < MAX_WAITING_PACKS * packBytes && pressure.level() == 0;
    }

    /** Returns whether a stream's records stay long enough to be worth a second write. */
    public boolean lasts(long streamUid) {
        return lifetimes.apply(streamUid).compareTo(delay.multipliedBy(6)) >= 0;
    }

    /** Gives a stream with a sixteenth of a pack its own, so that deleting it is an unlink. The others share by their lifetime. */
    public List<Company> companies(Map<Long, Long> bytesByShard, LongUnaryOperator streams) {
        Map<Long, List<Long>> byStream = bytesByShard.keySet().stream()
                .sorted()
                .collect(Collectors.groupingBy(streams::applyAsLong, TreeMap::new, Collectors.toList()));
        List<Company> companies = new ArrayList<>();
        Map<Long, List<Long>> shared = new TreeMap<>();
        byStream.forEach((stream, shards) -> {
            long lifetime = lifetimes.apply(stream).toMillis();
            long bytes = sum(bytesByShard, shards);
            if (bytes >= packBytes / 16) {
                companies.add(new Company(lifetime, shards, bytes));
            } else {
                shared.computeIfAbsent(lifetime, it -> new ArrayList<>()).addAll(shards);
            }
        });
        shared.forEach((lifetime, shards) -> companies.add(new Company(lifetime, shards, sum(bytesByShard, shards))));
        return companies;
    }

    private static long sum(Map<Long, Long> bytesByShard, List<Long> shardUids) {
        return shardUids.stream()
                .mapToLong(uid -> bytesByShard.getOrDefault(uid, 0L))
                .sum();
    }

    /** Describes a new pack. Small packs are merged until they are large, and large ones with short runs are merged once. */
    public Pack describe(long id, long bytes, List<Run> runs, long lifetimeMillis, int level) {
        boolean merges =
                bytes < packBytes / 32 ? level < MAX_LEVEL : level == 0 && bytes / runs.size() < runBytes() / 16;
        return new Pack(
                id,
                bytes,
                0,
                lifetimeMillis,
                merges ? level : Pack.FINAL,
                runs.stream()
                        .mapToLong(run -> run.contents().minArrivalMillis())
                        .min()
                        .orElseThrow(),
                runs.stream()
                        .mapToLong(run -> run.contents().maxArrivalMillis())
                        .max()
                        .orElseThrow());
    }
}
