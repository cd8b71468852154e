package io.millrace.raft.replica;

import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/** Chooses the entries that are applied together. */
final class Bulk {

    /** Beyond this, an entry's fixed work no longer matters, and the first entry should not wait for more. */
    static final int MAX_BYTES = 1 << 20;

    static final int MAX_ENTRIES = 64;

    private Bulk() {}

    /** Returns the consecutive entries with commands that begin with this one. It is empty if that has no command. */
    static List<LogEntryProto> from(LogEntryProto first, RaftLog log, long committedIndex) {
        List<LogEntryProto> entries = new ArrayList<>();
        long bytes = 0;
        LogEntryProto next = first;
        while (next != null && commandBytes(next) > 0) {
            entries.add(next);
            bytes += commandBytes(next);
            boolean isLast = next.getIndex() >= committedIndex || bytes >= MAX_BYTES || entries.size() == MAX_ENTRIES;
            next = isLast ? null : readable(log, next.getIndex() + 1);
        }
        return entries;
    }

    static int commandBytes(LogEntryProto entry) {
        return entry.getStateMachineLogEntry().getLogData().size();
    }

    /** Ratis reports an entry that cannot be read when its turn comes. */
    private static @Nullable LogEntryProto readable(RaftLog log, long index) {
        try {
            return log.get(index);
        } catch (RaftLogIOException reportedLater) {
            return null;
        }
    }
}
