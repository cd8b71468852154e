package io.millrace.agent.follow;

import io.millrace.agent.record.CutState;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** Decides where reading continues when a file is truncated, rewritten, copied or replaced. */
final class Rotations {

    /** How long a file that might be a copy waits for its original to be truncated. */
    private static final long COPY_TIMEOUT_NANOS = Duration.ofSeconds(5).toNanos();

    /** Large copies wait longer: one more second for each 10 MB. */
    private static final long COPY_NANOS_PER_BYTE = 100;

    private final FileTable table;
    private final Copies copies;
    private final Losses losses;

    Rotations(FileTable table, Copies copies, Losses losses) {
        this.table = table;
        this.copies = copies;
        this.losses = losses;
    }

    /** Whether a file of which nothing has been read repeats another file, and so must not be read now. */
    boolean isCopy(FollowedFile file, long now) throws IOException {
        for (FollowedFile other : table.snapshot()) {
            if (other.equals(file) || !other.isOpen()) {
                continue;
            }
            if (replaces(file, other)) {
                takeOver(other, file, now);
                return true;
            }
            if (copies.beginAlike(other, file)) {
                if (!other.read.isIn(other.log().orElseThrow())) {
                    rewritten(other, now);
                    return true; // it may have continued in this file
                }
                if (mayBeCopy(file, other, now) && copies.isPart(file, other)) {
                    file.origin = other;
                    return true;
                }
            }
        }
        file.origin = null;
        return false;
    }

    /**
     * Equal content does not make a copy, because a job may log the same lines every night. A copy is named after its
     * original, or the original is truncated soon after it appears.
     */
    private static boolean mayBeCopy(FollowedFile file, FollowedFile other, long now) {
        if (FoundFile.extendsName(file.path, other.path) || FoundFile.extendsName(file.series, other.series)) {
            return true;
        }
        boolean isSuccessor = other.isRetired && other.number < file.number;
        return !isSuccessor && now - file.addedNanos < COPY_TIMEOUT_NANOS + file.size * COPY_NANOS_PER_BYTE;
    }

    /** Whether a new file has the whole content of one that was deleted for it, as rsync and editors do. */
    private boolean replaces(FollowedFile file, FollowedFile old) throws IOException {
        if (old.isListed || old.isFinal || file.isFinal || old.size == 0 || old.number > file.number) {
            return false;
        }
        // A short file that is written again with the same content is more likely the next run of a job.
        boolean isInPlace = file.path.equals(old.path)
                && file.addedNanos == old.unlistedNanos
                && (file.size > old.size || old.size >= Mark.CHECKED_BYTES);
        boolean isRotated = file.isRetired && file.series.equals(old.series) && !file.path.equals(old.path);
        return (isInPlace || isRotated) && copies.isPart(old, file) && !copies.wasRotated(old);
    }

    private void takeOver(FollowedFile old, FollowedFile file, long now) throws IOException {
        old.moveTo(
                new FoundFile(file.path, file.id, file.size, 0), file.release().orElseThrow(), now);
        old.isRetired = file.isRetired;
        old.isListed = file.isListed;
        old.unlistedNanos = file.unlistedNanos;
        table.changed(old);
        table.drop(file);
    }

    /**
     * Handles a file that no longer has what was read from it. The old content continues in a copy, if there is one, and
     * the present content is a new file.
     */
    void rewritten(FollowedFile file, long now) throws IOException {
        Optional<Copies.Copy> copy = copies.of(file, Copies.Where.IN_OTHER_FILES);
        beginAgain(file, now);
        table.needsScan = true;
        if (copy.isPresent()) {
            move(file, copy.get(), now);
        } else {
            if (file.unread() > 0) {
                losses.lost(file.path, file.unread());
            }
            table.drop(file);
        }
    }

    /** Follows the present content of a file as a new file. */
    void beginAgain(FollowedFile file, long now) throws IOException {
        long size = file.log().orElseThrow().size();
        FollowedFile next = table.create(file.series, new FoundFile(file.path, file.id, size, 0));
        next.isListed = file.isListed;
        next.addedNanos = now;
        next.open(file.release().orElseThrow(), now);
        table.add(next);
    }

    /** Looks for a missing file under another name, as a copy or as an archive. Returns whether it was found. */
    boolean resumeInCopy(FollowedFile file, long now) throws IOException {
        Optional<Copies.Copy> copy = copies.of(file, Copies.Where.ANYWHERE);
        if (copy.isPresent()) {
            boolean isStillLive = !file.isRetired && copy.get().found().path().equals(file.path);
            move(file, copy.get(), now);
            file.isRetired = !isStillLive;
        }
        return copy.isPresent();
    }

    /** Records that a missing file was not found anywhere. */
    void gone(FollowedFile file, long nowMillis) {
        if (!file.read.state().ended() && (!file.isRetired || file.unread() > 0)) {
            losses.lost(file.path, file.unread());
        }
        file.goneMillis = nowMillis;
        table.changed(file);
    }

    private void move(FollowedFile file, Copies.Copy copy, long now) throws IOException {
        file.isListed = false;
        for (FollowedFile other : table.snapshot()) {
            if (!other.equals(file)
                    && other.isOpen()
                    && other.id.equals(copy.found().id())) {
                file.isListed |= other.isListed; // the copy had been taken for a file of its own
                table.drop(other);
            }
        }
        file.isCopy = !copy.found().isCompressed()
                && !copy.found().id().equals(file.id)
                && !copy.found().path().equals(file.path);
        file.moveTo(copy.found(), copy.log(), now);
        table.needsScan = true;
        table.changed(file);
    }

    /** Stops following a file that is complete. Its copies count as read. */
    void finish(FollowedFile file) throws IOException {
        for (FollowedFile copy : table.all()) {
            if (file.equals(copy.origin) && copy.isOpen()) {
                OpenLog log = copy.log().orElseThrow();
                copy.read = file.read.isIn(log) ? file.read : Mark.at(log, copy.size, CutState.PLAIN);
                copy.kept = copy.read;
                copy.origin = null;
                table.changed(copy);
            }
        }
        if (file.kept.position() == file.read.position()) {
            table.drop(file);
        }
    }
}
