package io.millrace.raft.monitor;

import io.millrace.common.id.GroupId;
import io.millrace.raft.log.LogCheck;
import io.millrace.raft.log.LogFiles;
import io.millrace.raft.replica.HostedGroup;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.ratis.server.RaftServer.Division;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether a follower makes no progress because a closed file of the leader's log is corrupt. Ratis would try
 * to send the same entries for ever. One thread.
 */
final class StuckFollowers {
    private static final Logger LOG = LoggerFactory.getLogger(StuckFollowers.class);

    /** Rounds without progress before the files are read, and between two readings. */
    private static final int FIRST_CHECK = 3;

    private static final int CHECK_INTERVAL = 30;

    /** More than the largest append. */
    private static final long MAX_CHECKED_BYTES = 80L << 20;

    private final Map<GroupId, Map<Long, Integer>> roundsAtIndex = new HashMap<>();

    /** Call once a round. Returns the last index of a corrupt file that a follower needs, or -1. */
    long corruptThrough(HostedGroup<?> group, Division division, LogFiles files) throws IOException {
        Map<Long, Integer> before = roundsAtIndex.getOrDefault(group.group(), Map.of());
        Map<Long, Integer> now = new HashMap<>();
        long[] nextIndices = division.getInfo().getFollowerNextIndices();
        for (long next : nextIndices == null ? new long[0] : nextIndices) {
            now.put(next, before.getOrDefault(next, 0) + 1);
        }
        roundsAtIndex.put(group.group(), now);
        long through = -1;
        for (Map.Entry<Long, Integer> follower : now.entrySet()) {
            if (follower.getValue() % CHECK_INTERVAL == FIRST_CHECK) {
                through = Math.max(through, firstCorrupt(group, files, follower.getKey()));
            }
        }
        return through;
    }

    /** One append may span many small files, so it checks the closed files that one could reach. */
    private static long firstCorrupt(HostedGroup<?> group, LogFiles files, long index) throws IOException {
        if (index < files.firstIndex().orElse(0)) {
            return -1;
        }
        long checked = 0;
        for (LogFiles.Segment segment : files.segments()) {
            if (!segment.closed() || segment.last() < index || checked > MAX_CHECKED_BYTES) {
                continue;
            }
            checked += segment.first() > index ? segment.bytes() : 0;
            try {
                Optional<String> corruption =
                        LogCheck.ofClosedFile(group.progress().directory(), segment);
                if (corruption.isPresent()) {
                    LOG.error(
                            "{}: {}; followers that need this file get a checkpoint instead",
                            group.group(),
                            corruption.get());
                    return segment.last();
                }
            } catch (NoSuchFileException purgedMeanwhile) {
                return -1;
            }
        }
        return -1;
    }
}
