package io.millrace.node.sharestate;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.metadata.GroupConfigs;
import io.millrace.node.shard.OffsetRange;
import io.millrace.proto.storage.v1.ShareDiscards;
import io.millrace.proto.storage.v1.ShareRange;
import io.millrace.proto.storage.v1.ShareRow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * Runs consumers against a {@link ShareWindow}, and compares it with a map that has an entry for each record. Meanwhile, records are
 * appended, compacted and trimmed, reads are overtaken, and the window is reloaded from its row.
 */
final class ShareSimulation {
    /** Mistakes that the owner of a window could make. */
    enum PlantedBug {
        NONE,
        ROW_WITHOUT_RANGES,
        ROW_WITHOUT_ATTEMPTS,
        FALSE_GAP,
        CLOSE_COUNTS,
        FOREIGN_ACKNOWLEDGMENT
    }

    private enum Fate {
        OPEN,
        ACCEPTED,
        DISCARDED
    }

    private static final class Entry {
        Fate fate = Fate.OPEN;
        int attempts;
        String holder = "";
        long until;
        long due;
    }

    private final Random random;
    private final PlantedBug bug;
    private final ShareRules rules;

    /** The number of the batch of each record that the partition still has. */
    private final NavigableMap<Long, Integer> log = new TreeMap<>();

    private final NavigableMap<Long, Entry> model = new TreeMap<>();
    private final Set<Long> deadLetters = new TreeSet<>();
    private final Deque<ShareWindow.Read> reads = new ArrayDeque<>();
    private ShareWindow window;
    private ShareRow stored = ShareRow.getDefaultInstance();
    private long storedRevision;
    private long end;
    private long now;

    ShareSimulation(int seed, PlantedBug bug) {
        this.bug = bug;
        random = new Random(seed);
        rules = new ShareRules(
                100,
                random.nextInt(3) == 0 ? GroupConfigs.UNLIMITED : 2 + random.nextInt(5),
                5 + random.nextInt(60),
                random.nextBoolean());
        window = new ShareWindow(stored, rules);
    }

    void run() {
        for (int step = 0; step < 400; step++) {
            String session = "consumer " + random.nextInt(3);
            switch (random.nextInt(16)) {
                case 0, 1 -> append(step);
                case 2, 3, 4 -> read();
                case 5, 6, 7 -> lock(session);
                case 8, 9, 10 -> acknowledge(session);
                case 11 -> close(session, random.nextBoolean());
                case 12 -> pass(random.nextInt(50));
                case 13 -> remove();
                case 14 -> writeDeadLetters();
                default -> reload();
            }
            store();
            assertThat(window.unfinishedRecords()).isLessThanOrEqualTo(rules.maxUnfinished());
            assertThat(window.lockedRecords()).isEqualTo(count(entry -> !entry.holder.isEmpty()));
        }
        drain();
    }

    private void append(int batch) {
        end += random.nextInt(20) == 0 ? 1L << 30 : 0;
        for (int i = random.nextInt(12); i >= 0; i--) {
            log.put(end, batch);
            model.put(end++, new Entry());
        }
    }

    private void remove() {
        if (random.nextInt(4) > 0) {
            log.keySet().removeIf(offset -> random.nextInt(10) == 0);
        } else if (!log.isEmpty()) {
            long first = List.copyOf(log.keySet()).get(random.nextInt(log.size()));
            log.headMap(first).clear();
            window.trim(first);
        }
    }

    private void read() {
        long from = window.wantedOffset();
        if (from >= end) {
            return;
        }
        int limit = 1 + random.nextInt(4);
        Map<Integer, List<OffsetRange>> batches = new TreeMap<>();
        long to = end;
        for (Map.Entry<Long, Integer> record : log.tailMap(from).entrySet()) {
            long offset = record.getKey();
            if (batches.size() == limit && !batches.containsKey(record.getValue())) {
                to = bug == PlantedBug.FALSE_GAP ? offset + 1 : offset;
                break;
            }
            List<OffsetRange> runs = batches.computeIfAbsent(record.getValue(), batch -> new ArrayList<>());
            boolean continues = !runs.isEmpty() && runs.get(runs.size() - 1).to() == offset;
            runs.add(new OffsetRange(continues ? runs.remove(runs.size() - 1).from() : offset, offset + 1));
        }
        reads.add(new ShareWindow.Read(new OffsetRange(from, to), List.copyOf(batches.values())));
    }

    private List<ShareWindow.Locked> lock(String session) {
        ShareWindow.Read read = reads.poll();
        if (read == null) {
            return List.of();
        }
        int max = 1 + random.nextInt(15);
        boolean wholeBatches = random.nextBoolean();
        List<ShareWindow.Locked> locked = window.lock(read, new Claim(new Holder(session, 1), max, wholeBatches), now);
        long total =
                locked.stream().mapToLong(range -> range.offsets().length()).sum();
        assertThat(total).isLessThanOrEqualTo(wholeBatches ? max + 11 : max);
        for (ShareWindow.Locked range : locked) {
            assertThat(range.deliveryCount() < rules.deliveryLimit() || total == 1)
                    .as("a last attempt comes alone")
                    .isTrue();
            offsets(range.offsets()).forEach(offset -> {
                Entry entry = model.get(offset);
                assertThat(read.batches().stream().flatMap(List::stream)).anyMatch(run -> run.contains(offset));
                assertThat(List.of(entry.fate, entry.holder, range.deliveryCount()))
                        .isEqualTo(List.of(Fate.OPEN, "", entry.attempts + 1));
                assertThat(entry.due).as("the end of the delay").isLessThanOrEqualTo(now);
                entry.holder = session;
                entry.until = now + rules.lockMillis();
            });
        }
        return locked;
    }

    private void acknowledge(String session) {
        List<Acknowledgment> all = new ArrayList<>();
        String other = "";
        for (Map.Entry<Long, Entry> record : model.tailMap(window.startOffset()).entrySet()) {
            String holder = record.getValue().holder;
            if (random.nextInt(100) < (holder.equals(session) ? 70 : 1)) {
                all.add(new Acknowledgment(
                        new OffsetRange(record.getKey(), record.getKey() + 1),
                        Acknowledgment.Type.values()[random.nextInt(4)]));
                other = holder;
            }
        }
        boolean valid = all.stream()
                .allMatch(it -> model.get(it.offsets().from()).holder.equals(session));
        assertThat(window.acknowledge(bug == PlantedBug.FOREIGN_ACKNOWLEDGMENT ? other : session, all, now)
                        .isEmpty())
                .isEqualTo(valid);
        for (Acknowledgment one : valid ? all : List.<Acknowledgment>of()) {
            Entry entry = model.get(one.offsets().from());
            switch (one.type()) {
                case ACCEPT -> end(entry, Fate.ACCEPTED);
                case REJECT -> end(entry, Fate.DISCARDED);
                case RELEASE -> fail(entry);
                case RENEW -> entry.until = now + rules.lockMillis();
            }
        }
    }

    private void close(String session, boolean broken) {
        window.unlock(holder -> holder.session().equals(session), broken || bug == PlantedBug.CLOSE_COUNTS, now);
        model.values().stream()
                .filter(entry -> entry.holder.equals(session))
                .forEach(broken ? this::fail : entry -> end(entry, Fate.OPEN));
    }

    private void pass(int millis) {
        now += millis;
        window.expire(now);
        model.values().stream()
                .filter(entry -> !entry.holder.isEmpty() && entry.until <= now)
                .forEach(this::fail);
    }

    private void writeDeadLetters() {
        for (ShareWindow.Discarded range : window.discarded()) {
            offsets(range.offsets())
                    .forEach(offset -> assertThat(deadLetters.add(offset)).isTrue());
            window.finishDiscarded(range.offsets());
        }
    }

    private void store() {
        if (window.revision() != storedRevision) {
            storedRevision = window.revision();
            ShareRow.Builder row = window.row();
            if (bug == PlantedBug.ROW_WITHOUT_ATTEMPTS) {
                row.getUnfinishedBuilderList().forEach(ShareRange.Builder::clearAttempts);
            }
            stored = (bug == PlantedBug.ROW_WITHOUT_RANGES ? row.clearUnfinished() : row).build();
        }
    }

    private void reload() {
        window = new ShareWindow(stored, rules);
        storedRevision = window.revision();
        model.values().forEach(entry -> {
            entry.holder = "";
            entry.due = 0;
        });
    }

    private void drain() {
        pass(rules.lockMillis());
        pass(30_000);
        writeDeadLetters();
        reads.clear();
        for (int round = 0; round <= model.size() && window.startOffset() < end; round++) {
            read();
            for (ShareWindow.Locked range : lock("last")) {
                assertThat(window.acknowledge(
                                "last", List.of(new Acknowledgment(range.offsets(), Acknowledgment.Type.ACCEPT)), now))
                        .isEmpty();
                offsets(range.offsets()).forEach(offset -> end(model.get(offset), Fate.ACCEPTED));
            }
        }
        assertThat(window.startOffset()).isEqualTo(end);
        assertThat(log.keySet())
                .as("records that were skipped")
                .noneMatch(offset -> model.get(offset).fate == Fate.OPEN);
        ShareDiscards discards = window.row().getDiscards();
        assertThat(discards.getRejectedRecords() + discards.getExhaustedRecords())
                .isEqualTo(count(entry -> entry.fate == Fate.DISCARDED));
        assertThat(List.copyOf(deadLetters))
                .isEqualTo(model.keySet().stream()
                        .filter(offset -> rules.deadLetters() && model.get(offset).fate == Fate.DISCARDED)
                        .toList());
    }

    private void fail(Entry entry) {
        entry.attempts++;
        entry.due = now + rules.delayMillis(entry.attempts);
        end(entry, entry.attempts < rules.deliveryLimit() ? Fate.OPEN : Fate.DISCARDED);
    }

    private static void end(Entry entry, Fate fate) {
        entry.holder = "";
        entry.fate = fate;
    }

    private long count(Predicate<Entry> which) {
        return model.values().stream().filter(which).count();
    }

    private static LongStream offsets(OffsetRange range) {
        return LongStream.range(range.from(), range.to());
    }
}
