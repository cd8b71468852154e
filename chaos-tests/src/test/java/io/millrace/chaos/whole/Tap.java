package io.millrace.chaos.whole;

import io.millrace.chaos.accounting.Guarantee;
import io.millrace.chaos.accounting.Output;
import io.millrace.chaos.accounting.Sighting;
import io.millrace.chaos.accounting.Write;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Records what appears in one output. Thread-safe. */
final class Tap {
    private final String name;
    private final String stream;
    private final Set<Guarantee> guarantees;
    private final LongSupplier clock;
    private final long opened;
    private final List<Sighting> sightings = new ArrayList<>();
    private final List<Long> reports = new ArrayList<>();
    private final BitSet seen = new BitSet();
    private long cutoff = Long.MAX_VALUE;
    private volatile Supplier<String> problem = () -> "";

    Tap(String name, String stream, Set<Guarantee> guarantees, LongSupplier clock) {
        this.name = name;
        this.stream = stream;
        this.guarantees = guarantees;
        this.clock = clock;
        opened = clock.getAsLong();
    }

    /** Sets where a user would look for the output's problem. The text is empty if none is reported. */
    Tap reportedBy(Supplier<String> status) {
        problem = status;
        return this;
    }

    synchronized void saw(String json, String position) {
        int id = Draft.idOf(json);
        sightings.add(new Sighting(id, json.hashCode(), position.intern(), clock.getAsLong()));
        seen.set(id);
    }

    /** Asks the product for the output's problem, and returns a description. */
    String inquire() {
        String text = problem.get();
        if (!text.isEmpty()) {
            synchronized (this) {
                reports.add(clock.getAsLong());
            }
        }
        return name + (text.isEmpty() ? "" : " (" + text + ")");
    }

    /** Releases the output from writes that end after the given time. */
    synchronized void cutOff(long time) {
        cutoff = time;
    }

    /** Returns whether it lacks one of the writes, which are in order, that ended by the given time. */
    synchronized boolean lags(List<Write> acknowledged, long time) {
        if (!guarantees.contains(Guarantee.COMPLETE) || cutoff < time) {
            return false;
        }
        // The newest writes come first, because they are the likeliest to be missing.
        Set<String> supersededKeys = new HashSet<>();
        for (int i = acknowledged.size() - 1; i >= 0; i--) {
            Write write = acknowledged.get(i);
            if (!write.stream().equals(stream)) {
                continue;
            }
            if (!seen.get(write.id()) && write.ended() <= time && !supersededKeys.contains(write.key())) {
                return true;
            }
            if (seen.get(write.id()) && stream.equals(Streams.BALANCES)) {
                supersededKeys.add(write.key());
            }
        }
        return false;
    }

    /** An output continues if it may repeat records, or if it knows which ones it has. */
    synchronized boolean continuesAfterRestore() {
        return cutoff == Long.MAX_VALUE
                && (!guarantees.contains(Guarantee.UNIQUE) || guarantees.contains(Guarantee.SURVIVES_RESTORE));
    }

    synchronized Output output() {
        return new Output(name, stream, guarantees, opened, cutoff, List.copyOf(sightings), List.copyOf(reports));
    }
}
