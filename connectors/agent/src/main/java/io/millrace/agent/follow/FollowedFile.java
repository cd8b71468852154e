package io.millrace.agent.follow;

import io.millrace.agent.record.TextLayout;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One file, by its identity. Confined to its {@link Follower}. */
final class FollowedFile {

    final long number;
    final String series;
    FileId id;
    String path;
    /** Up to where it was cut into records. */
    Mark read;
    /** Up to where its records are stored, or kept to be sent again. */
    Mark kept;

    private @Nullable OpenLog log;
    long size;
    /** Its size at the last scan, if it has not been polled since. */
    long listedSize;
    /** Its greatest size while it had the content that was read. */
    long largest;
    /** Nothing in it up to this size makes another record yet. */
    long incompleteAt = -1;
    /** Whole lines up to this size were taken for its last records. */
    long endedAt = -1;
    /** The position after the last chunk that had records. */
    long lastRecordEnd = -1;
    /** Null until it is first read. */
    @Nullable TextLayout layout;
    /** Why the last poll failed, or null. */
    @Nullable String failure;

    /** The CRC32C of its first {@link #digestLength} bytes. */
    int digest;

    long digestLength;
    long modifiedMillis;
    /** Its modification time has changed since the digest was computed. */
    boolean isTouched;

    /** Found under the pattern at the last look. */
    boolean isListed;
    /** Its log goes on in another file: it was renamed or deleted, or is a copy of what was there. */
    boolean isRetired;
    /** Reading has moved here from the file of which this is an uncompressed copy. */
    boolean isCopy;
    /** It may have been the live file, which a writer can still have open. */
    boolean mayHaveWriter;
    /** It will not change any more. */
    boolean isFinal;
    /** The file that this one is a copy of, so far: it is not read. */
    @Nullable FollowedFile origin;

    /** Has what this file has: a later process reads on there when this one is gone. */
    @Nullable FoundFile archive;

    /** The time of the scan that found it. */
    long addedNanos;
    /** The time of the first scan that no longer found it. */
    long unlistedNanos;
    /** When it was last seen to have a name, which need not match the pattern. */
    long namedNanos;
    /** The name outside the pattern under which it was last seen. */
    @Nullable String renamedTo;

    long changedNanos;
    long lookNanos;
    long pauseNanos;
    long goneMillis;
    long caughtUpNanos;
    /** Not read yet since the agent has started. */
    boolean isRestored;

    FollowedFile(long number, String series, FoundFile found, Mark mark) {
        this.number = number;
        this.series = series;
        id = found.id();
        path = found.path();
        size = found.size();
        largest = size;
        modifiedMillis = found.modifiedMillis();
        read = mark;
        kept = mark;
    }

    static FollowedFile of(FileState state) {
        FollowedFile file = new FollowedFile(
                state.number(), state.series(), new FoundFile(state.path(), state.id(), state.size(), 0), state.mark());
        file.isRetired = state.retired();
        file.mayHaveWriter = true;
        file.goneMillis = state.goneMillis();
        file.isRestored = true;
        return file;
    }

    FileState state() {
        FoundFile left = archive;
        return left == null || isListed
                ? new FileState(number, id, path, series, kept, size, isRetired, goneMillis)
                : new FileState(number, left.id(), left.path(), series, kept, size, isRetired, goneMillis);
    }

    Optional<OpenLog> log() {
        return Optional.ofNullable(log);
    }

    void open(OpenLog opened, long now) throws IOException {
        close();
        log = opened;
        size = opened.size();
        incompleteAt = -1;
        endedAt = -1;
        changedNanos = now;
        namedNanos = now;
        caughtUpNanos = now;
        lookNanos = now;
        goneMillis = 0;
    }

    /** Gives up the open file without closing it. */
    Optional<OpenLog> release() {
        Optional<OpenLog> released = log();
        log = null;
        return released;
    }

    /** Looks at its size. */
    void look(long now) throws IOException {
        if (log == null) {
            return;
        }
        long present = log.size();
        listedSize = 0;
        if (present != size) {
            size = present;
            changedNanos = now;
        }
        if (kept.position() >= size) {
            caughtUpNanos = now;
        }
    }

    /**
     * Must precede a checkpoint of the position. If a power loss took bytes before that position, nothing would tell
     * where the lines begin that were appended afterward.
     */
    void sync() {
        if (log != null && kept.position() > 0) {
            log.sync();
        }
    }

    void close() {
        if (log != null) {
            log.close();
            log = null;
        }
    }

    boolean isOpen() {
        return log != null;
    }

    /** False also for an archive that has got the number of this file: none becomes compressed in its place. */
    boolean mayBe(FoundFile found) {
        return id.equals(found.id()) && found.isCompressed() == FoundFile.hasCompressedName(path);
    }

    /** Takes the place of another file that has the same bytes up to the position. */
    void moveTo(FoundFile copy, OpenLog opened, long now) throws IOException {
        id = copy.id();
        path = copy.path();
        archive = null;
        isRetired = true;
        isFinal = copy.isCompressed();
        isRestored = false;
        listedSize = 0;
        open(opened, now);
        largest = size;
    }

    /** True when there are bytes that were not looked at yet, or fewer than there were. */
    boolean hasNews() {
        return size != read.position() && size != incompleteAt && !read.state().ended();
    }

    /** Whether it is time to poll it. A file with unread data is due at once, unless it is held back. */
    boolean isDue(long now) {
        return isOpen() && (now - lookNanos >= 0 || (hasNews() && origin == null && failure == null));
    }

    /** The bytes that it is known to have had after the position. */
    long unread() {
        return read.state().ended() ? 0 : Math.max(0, largest - read.position());
    }

    /** Bytes that are not stored yet. */
    long lag() {
        return isOpen() && origin == null && !kept.state().ended()
                ? Math.max(0, Math.max(size, listedSize) - kept.position())
                : 0;
    }
}
