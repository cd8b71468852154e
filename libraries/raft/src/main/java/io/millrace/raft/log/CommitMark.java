package io.millrace.raft.log;

import io.millrace.common.log.LogPosition;
import io.millrace.proto.internal.v1.CommittedTerm;
import io.millrace.raft.ratis.CheckedPair;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers across a crash how far a group was committed. Raft forgets this, and the state is flushed only about once a
 * minute. The mark is written before each entry is applied, and so before it is acknowledged. It is never synced, so it is
 * exact after a process crash and a lower bound after a power failure. Thread-safe.
 *
 * <p>The file is {@code log-committed} in the group's directory. It holds a term (8 bytes), an index (8 bytes) and the
 * CRC-32C of both. The mark also keeps the {@link TermHistory}.
 */
public final class CommitMark {
    private static final Logger LOG = LoggerFactory.getLogger(CommitMark.class);

    private final Path file;
    private final TermHistory history;
    private volatile LogPosition position = LogPosition.NONE;
    private @Nullable FileChannel channel;
    private boolean closed;

    public CommitMark(Path groupDir) {
        file = groupDir.resolve("log-committed");
        history = new TermHistory(groupDir);
        try {
            position = CheckedPair.read(file, LogPosition::new).orElse(LogPosition.NONE);
        } catch (IOException e) {
            LOG.warn("{} cannot be read and is ignored: {}", file, e.toString());
        }
    }

    public LogPosition get() {
        return position;
    }

    /** Returns the latest terms of committed entries, oldest first. */
    public List<CommittedTerm> terms() {
        return history.terms();
    }

    /** @param proposer the client ID of the entry; empty if Ratis has made it */
    public synchronized void advance(LogPosition committed, ByteString proposer) {
        if (closed) {
            return;
        }
        history.add(committed, proposer);
        if (committed.index() <= position.index()) {
            return;
        }
        position = committed;
        try {
            if (channel == null || !channel.isOpen()) {
                channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            }
            CheckedPair.write(channel, committed.term(), committed.index());
        } catch (IOException e) {
            // The log reports a disk that fails.
            LOG.debug("{} was not written", file, e);
        }
    }

    /** Stops writing, so that the directory can be deleted. */
    public synchronized void close() {
        closed = true;
        try {
            if (channel != null) {
                channel.close();
            }
        } catch (IOException e) {
            LOG.debug("{} was not closed", file, e);
        }
    }
}
