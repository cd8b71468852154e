package io.millrace.node.store.files;

import io.millrace.common.env.TimeSource;
import io.millrace.common.job.RepeatedWarnings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What has gone wrong in one store without stopping it: failed reads, and violated invariants. Each is logged, counted, and shown in the
 * cluster's status until none has happened for {@link #WINDOW}.
 *
 * <p>One bad sector fails several reads, until its blocks are repaired and its file is rewritten. So read errors count as
 * <em>recurring</em> only if they reach a second file, or outlast the time that this takes. Thread-safe.
 */
public final class StoreFaults {

    public static final Duration WINDOW = Duration.ofMinutes(10);
    public static final Duration REPAIR_TIME = Duration.ofMinutes(2);

    private static final Logger LOG = LoggerFactory.getLogger(StoreFaults.class);
    private static final int MAX_BAD_FILES = 1024;

    /** How Linux says that it cannot read the description of a file. Java does not pass on the error's number. */
    private static final List<String> DISK_ERRORS =
            List.of("Input/output error", "Structure needs cleaning", "Bad message");

    private final Path store;
    private final TimeSource time;
    private final RepeatedWarnings<String> warnings;

    // Guarded by this.
    private final Map<String, Defect> badFiles = new TreeMap<>();
    private long readErrors;
    private long violations;
    private @Nullable Fault firstReadError;
    private @Nullable Fault lastReadError;
    private @Nullable Fault lastViolation;
    private boolean recurring;

    /** Why a file must be rewritten. */
    private enum Defect {
        BAD_SECTOR,
        CORRUPT_FRAMING
    }

    /** @param subject the name of a file, or the description of a violation */
    private record Fault(String subject, long nanos) {}

    public StoreFaults(Path store, TimeSource time) {
        this.store = store;
        this.time = time;
        warnings = new RepeatedWarnings<>(time);
    }

    /** Notes a read error that is tied to a place on the disk, so that the file is rewritten. */
    synchronized void badSector(Path file, IOException cause) {
        if (badFiles.size() < MAX_BAD_FILES) {
            badFiles.putIfAbsent(nameOf(file.toString()), Defect.BAD_SECTOR);
        }
        readFailed(file.toString(), cause);
    }

    /** Notes a log file in which the header of an entry is corrupt, so that the file is rewritten. */
    public synchronized void corruptFraming(Path file) {
        if (badFiles.size() < MAX_BAD_FILES
                && badFiles.put(nameOf(file.toString()), Defect.CORRUPT_FRAMING) != Defect.CORRUPT_FRAMING) {
            LOG.error(
                    "Store {}: the header of an entry in {} is corrupt, so the file is rewritten; check the disk",
                    store,
                    file);
        }
    }

    /** Returns whether a log file waits to be rewritten because the header of an entry is corrupt. */
    public synchronized boolean hasCorruptFraming() {
        return badFiles.containsValue(Defect.CORRUPT_FRAMING);
    }

    /** Forgets the corrupt framing of a file that left the store without being retired, as when a checkpoint is installed. */
    public synchronized void forgetFraming(String name) {
        badFiles.remove(name, Defect.CORRUPT_FRAMING);
    }

    /** Notes a file that could not be opened if the disk is the cause, unlike the limit of open files, and returns whether it is. */
    public boolean openFailed(Path file, IOException cause) {
        boolean diskError = DISK_ERRORS.stream().anyMatch(String.valueOf(cause.getMessage())::endsWith);
        if (diskError) {
            badSector(file, cause);
        }
        return diskError;
    }

    /** Notes a read that the disk has failed. */
    public synchronized void readFailed(String file, Exception cause) {
        // A checkpoint has the same file in another directory.
        Fault error = new Fault(nameOf(file), time.monotonicNanos());
        if (firstReadError == null || recent(lastReadError).isEmpty()) {
            firstReadError = error;
            recurring = false;
        }
        if (!recurring
                && (!error.subject.equals(firstReadError.subject)
                        || error.nanos - firstReadError.nanos > REPAIR_TIME.toNanos())) {
            recurring = true;
            LOG.error(
                    "Store {}: its read errors recur, so a healthy replica leads until they have ended; check the disk",
                    store);
        }
        lastReadError = error;
        readErrors++;
        if (warnings.admit(error.subject)) {
            LOG.error("Store {}: the disk cannot read {} ({}); check the disk", store, file, cause.getMessage());
        }
    }

    /** Notes a defect of this program. The caller must not do what the invariant forbids. */
    public synchronized void violated(String invariant) {
        lastViolation = new Fault(invariant, time.monotonicNanos());
        violations++;
        if (warnings.admit(invariant)) {
            LOG.error(
                    "Store {}: an invariant is violated: {}; see MillraceStoreInvariantViolated in docs/operate/alerts.md",
                    store,
                    invariant,
                    new IllegalStateException(invariant));
        }
    }

    /** Returns the names of the files that must be rewritten, without their directories. */
    public synchronized Set<String> badFiles() {
        return new TreeSet<>(badFiles.keySet());
    }

    public synchronized boolean isBad(Path file) {
        return badFiles.containsKey(nameOf(file.toString()));
    }

    synchronized void deleted(Path file) {
        badFiles.remove(nameOf(file.toString()));
    }

    public synchronized long readErrors() {
        return readErrors;
    }

    public synchronized long violations() {
        return violations;
    }

    /** Returns whether read errors recur, in which case another replica should lead. */
    public synchronized boolean isFailing() {
        return recurring && recent(lastReadError).isPresent();
    }

    /** Returns sentences for the cluster's status. */
    public synchronized List<String> problems() {
        return Stream.concat(
                        recent(lastReadError).stream()
                                .map(
                                        file -> "Its disk could not read " + file + " in " + store
                                                + " within the last ten minutes. Such records are repaired from other replicas. Check the disk."),
                        recent(lastViolation).stream()
                                .map(invariant -> "The store in " + store + " has found a defect: " + invariant
                                        + ". Keep the server's log, and run 'millrace cluster audit'."))
                .toList();
    }

    private Optional<String> recent(@Nullable Fault fault) {
        return Optional.ofNullable(fault)
                .filter(it -> time.monotonicNanos() - it.nanos < WINDOW.toNanos())
                .map(Fault::subject);
    }

    private static String nameOf(String file) {
        return file.substring(file.lastIndexOf('/') + 1);
    }
}
