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
    private final Map<String, List<Range>> ranges = new HashMap<>();

    private record Entries(String name, long first, long last) {}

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
                ranges.put(log.name(), new ArrayList<>());
            }
            highest = Math.max(highest, log.last());
        }
        names.stream().filter(GroupStore::isPack).forEach(pack -> ranges.put(pack, new ArrayList<>()));
        ranges.put(OTHERS, new ArrayList<>());
    }

    public boolean contains(String name) {
        return ranges.containsKey(name);
    }

    /** Returns the number of retained offsets in a file, once {@link CheckpointIndex#digests} has run. */
    public long offsetsIn(String name) {
        return rangesIn(name).stream()
                .mapToLong(range -> range.to() - range.from())
                .sum();
    }

    List<Range> rangesIn(String name) {
        return Objects.requireNonNull(ranges.get(contains(name) ? name : OTHERS));
    }

    String holding(long logIndex) {
        Map.Entry<Long, Entries> log = logFiles.floorEntry(logIndex);
        return log != null && log.getValue().last() >= logIndex ? log.getValue().name() : OTHERS;
    }

    void add(String name, long shardUid, long from, long to) {
        List<Range> known = rangesIn(name);
        int last = known.size() - 1;
        if (last >= 0
                && known.get(last).shardUid() == shardUid
                && known.get(last).to() == from) {
            known.set(last, new Range(shardUid, known.get(last).from(), to));
        } else {
            known.add(new Range(shardUid, from, to));
        }
    }
}
