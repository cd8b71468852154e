package io.millrace.node.replica.offline;

import io.millrace.node.store.GroupStore;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The files of a checkpoint that hold only records, and the ranges of shards that its index finds in each. The store opens without
 * them, so a backup can verify or reuse them one by one. One thread.
 */
public final class RecordFiles {

    /** Stands for all files that are not handled one by one, and for those that are missing. */
    static final String OTHERS = "";

    private static final Pattern LOG_FILE = Pattern.compile("entries/(\\d{19})-(\\d{19})\\.log");

    private final NavigableMap<Long, Entries> logFiles = new TreeMap<>();
    private final Map<String, FileRanges> ranges = new HashMap<>();

    private record Entries(String name, long first, long last) {}

    /** The shards in the order in which they were added. Ranges name them by their places here, which take fewer bytes. */
    private final List<Long> shardUids = new ArrayList<>();

    record Range(long shardUid, long from, long to) {}

    /** Selects from the names of a checkpoint's files. Log files that overlap are left out, because a reader may need either. */
    public RecordFiles(Collection<String> names) {
        List<Entries> logs = names.stream()
                .sorted()
                .map(LOG_FILE::matcher)
                .filter(Matcher::matches)
                .map(name -> new Entries(name.group(), Long.parseLong(name.group(1)), Long.parseLong(name.group(2))))
                .toList();
        long highest = -1;
        for (int i = 0; i < logs.size(); i++) {
            Entries log = logs.get(i);
            if (log.first() > highest
                    && (i + 1 == logs.size() || logs.get(i + 1).first() > log.last())) {
                logFiles.put(log.first(), log);
                ranges.put(log.name(), new FileRanges());
            }
            highest = Math.max(highest, log.last());
        }
        names.stream().filter(GroupStore::isPack).forEach(pack -> ranges.put(pack, new FileRanges()));
        ranges.put(OTHERS, new FileRanges());
    }

    public boolean contains(String name) {
        return ranges.containsKey(name);
    }

    /** Returns the number of retained offsets in a file, once {@link CheckpointIndex#digests} has run. */
    public long offsetsIn(String name) {
        return of(name).offsets();
    }

    /** Returns when the oldest retained record of a file arrived, once {@link CheckpointIndex#digests} has run. */
    public long oldestArrivalMillis(String name) {
        return of(name).oldestArrivalMillis();
    }

    List<Range> rangesIn(String name) {
        return of(name).list(shardUids);
    }

    private FileRanges of(String name) {
        return Objects.requireNonNull(ranges.get(contains(name) ? name : OTHERS));
    }

    String holding(long logIndex) {
        Map.Entry<Long, Entries> log = logFiles.floorEntry(logIndex);
        return log != null && log.getValue().last() >= logIndex ? log.getValue().name() : OTHERS;
    }

    /** All ranges of a shard must be added together. */
    void add(String name, long shardUid, long from, long to, long arrivalMillis) {
        if (shardUids.isEmpty() || shardUids.get(shardUids.size() - 1) != shardUid) {
            shardUids.add(shardUid);
        }
        of(name).add(shardUids.size() - 1, from, to, arrivalMillis);
    }
}
