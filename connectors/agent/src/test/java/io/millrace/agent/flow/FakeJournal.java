package io.millrace.agent.flow;

import io.millrace.agent.follow.FileState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A journal in memory that outlives its process. */
final class FakeJournal implements Journal {

    private final Crash.Countdown calls;
    private final TreeMap<Long, FileState> files = new TreeMap<>();
    private long lookedMillis;
    private Map<String, Long> hiddenSince = Map.of();
    private Shipment shipment = Shipment.NONE;
    private boolean isBegun;

    FakeJournal(Crash.Countdown calls) {
        this.calls = calls;
    }

    List<FileState> files() {
        return List.copyOf(files.values());
    }

    @Override
    public Optional<Kept> load() {
        calls.call();
        return isBegun
                ? Optional.of(new Kept(files(), lookedMillis, hiddenSince, shipment.batch(), shipment.rest()))
                : Optional.empty();
    }

    @Override
    public void append(Entry entry) {
        calls.call();
        isBegun = true;
        entry.changes().gone().forEach(files::remove);
        entry.changes().there().forEach(file -> files.put(file.number(), file));
        lookedMillis = entry.changes().lookedMillis();
        hiddenSince = entry.changes().hiddenSince();
        Shipment next = entry.shipment();
        shipment = next == null ? shipment : next;
        calls.call();
    }

    @Override
    public void close() {}
}
