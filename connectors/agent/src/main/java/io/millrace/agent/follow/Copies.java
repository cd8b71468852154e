package io.millrace.agent.follow;

import io.millrace.agent.record.CutState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Finds what became of a file that was renamed, copied or compressed, by what was read of it. Confined to the flow's thread. */
final class Copies {

    private final LogFiles files;
    private final Collection<FollowedFile> followed;

    /** @param followed the files of the flow; a view */
    Copies(LogFiles files, Collection<FollowedFile> followed) {
        this.files = files;
        this.followed = followed;
    }

    /** Where to look. */
    enum Where {
        /** The file itself may have another name. */
        ANYWHERE,
        /** The file is there, with other bytes. */
        IN_OTHER_FILES
    }

    /** A file that has what another one had. */
    record Copy(FoundFile found, OpenLog log) {}

    /** The file that goes on where this one was read up to: itself, a copy, or a compressed one. */
    Optional<Copy> of(FollowedFile file, Where where) throws IOException {
        List<FoundFile> near = new ArrayList<>(files.beside(file.path));
        // A new file under the old name comes last: after a rotation it may repeat the old content by chance.
        near.sort(Comparator.comparing((FoundFile found) ->
                        found.path().equals(file.path) && found.id().inode() != file.id.inode())
                .thenComparing(FoundFile::isCompressed)
                .thenComparing(found -> !file.mayBe(found))
                .thenComparing(
                        Comparator.comparingLong(FoundFile::modifiedMillis).reversed()));
        for (FoundFile found : near) {
            boolean isItself = file.mayBe(found);
            if (isItself ? where == Where.ANYWHERE : mayContinue(file, found) && isFree(found)) {
                Optional<Copy> copy = opened(found, file.read);
                if (copy.isPresent()) {
                    return copy;
                }
            }
        }
        return Optional.empty();
    }

    /** A few equal bytes prove little, so the copy of a short file must also have a similar name. */
    private static boolean mayContinue(FollowedFile file, FoundFile found) {
        String name = file.series.substring(file.series.lastIndexOf('/') + 1);
        String stem = name.indexOf('.') < 0 ? name : name.substring(0, name.indexOf('.'));
        return file.read.position() >= Mark.CHECKED_BYTES
                || (file.read.position() > 0
                        && found.series().startsWith(stem, found.series().lastIndexOf('/') + 1));
    }

    /** Whether a file that no longer matches the pattern is still in its directory, which is listed once for each name. */
    boolean isRenamed(FollowedFile file) throws IOException {
        if (file.renamedTo == null || !files.mayBeAt(file.renamedTo, file.id)) {
            file.renamedTo = files.beside(file.path).stream()
                    .filter(file::mayBe)
                    .map(FoundFile::path)
                    .findFirst()
                    .orElse(null);
        }
        return file.renamedTo != null;
    }

    /** Whether a file that no longer matches the pattern was renamed or compressed, rather than deleted. */
    boolean wasRotated(FollowedFile file) throws IOException {
        Mark end = endOf(file.log().orElseThrow());
        for (FoundFile found : files.beside(file.path)) {
            if (file.mayBe(found)) {
                return true;
            }
            boolean mayBeArchive =
                    found.isCompressed() && found.modifiedMillis() >= file.modifiedMillis - Archives.STEP_MILLIS;
            Optional<Copy> archive = mayBeArchive ? opened(found, end) : Optional.empty();
            if (archive.isPresent()) {
                archive.get().log().close();
                return true;
            }
        }
        return false;
    }

    /** True unless the flow reads it already, as a file of its own. */
    private boolean isFree(FoundFile found) {
        return followed.stream()
                .noneMatch(file -> file.id.equals(found.id()) && file.isOpen() && file.read.position() > 0);
    }

    private Optional<Copy> opened(FoundFile found, Mark mark) {
        if (!found.isCompressed() && found.size() < mark.position()) {
            return Optional.empty();
        }
        Optional<OpenLog> log = Optional.empty();
        try {
            log = files.open(found);
            // An archive that is cut off fails here.
            if (log.isPresent() && log.get().size() >= mark.position() && mark.isIn(log.get())) {
                return Optional.of(new Copy(found, log.get()));
            }
        } catch (IOException notReadable) {
            // half written, or of another program
        }
        log.ifPresent(OpenLog::close);
        return Optional.empty();
    }

    /**
     * The file that has all that an archive has, or that is gone and was read up to a place in it. A file that was truncated is none: it
     * goes on in its copy as soon as that is to be read.
     *
     * @param byHead takes the first {@link Mark#CHECKED_BYTES} bytes for proof, if there are so many: the archive is not read to its end
     */
    Optional<FollowedFile> originOf(OpenLog archive, boolean byHead) throws IOException {
        Mark head = Mark.at(archive, Mark.CHECKED_BYTES, CutState.PLAIN);
        boolean isEnough = byHead && !head.hasEmptyHead();
        for (FollowedFile file : followed) {
            Optional<OpenLog> log = file.log();
            boolean isOrigin = log.isPresent()
                    ? head.isIn(log.get()) && (isEnough || endOf(archive).isIn(log.get()))
                    : file.read.position() > 0 && file.read.isIn(archive);
            if (isOrigin) {
                return Optional.of(file);
            }
        }
        return Optional.empty();
    }

    private static Mark endOf(OpenLog log) throws IOException {
        return Mark.at(log, log.size(), CutState.PLAIN);
    }

    /** True when one that is being read may be the origin of another, by their heads. */
    boolean beginAlike(FollowedFile read, FollowedFile unread) throws IOException {
        if (read.read.position() == 0 || !read.isOpen() || read.isFinal || unread.size == 0) {
            return false;
        }
        OpenLog log = unread.log().orElseThrow();
        return unread.size >= read.read.headLength() ? read.read.hasHead(log) : isPart(unread, read);
    }

    /** True when a file has nothing but what another one begins with. */
    boolean isPart(FollowedFile part, FollowedFile whole) throws IOException {
        OpenLog partLog = part.log().orElseThrow();
        OpenLog wholeLog = whole.log().orElseThrow();
        long size = partLog.size();
        if (size > wholeLog.size()) {
            return false;
        }
        Mark end = Mark.at(partLog, size, part.read.state());
        return end.position() == size && end.isIn(wholeLog);
    }
}
