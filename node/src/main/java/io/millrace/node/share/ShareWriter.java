package io.millrace.node.share;

import io.millrace.common.env.TimeSource;
import io.millrace.common.log.Committed;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.ShareWrite;
import io.millrace.proto.storage.v1.ShareWrites;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the windows of share groups. Each replica group has one such log entry in flight, and the next carries all windows that have
 * changed meanwhile. A window waits at most once, however many acknowledgments arrive. Thread-safe.
 */
final class ShareWriter {
    private static final Logger LOG = LoggerFactory.getLogger(ShareWriter.class);
    private static final int MAX_ENTRY_BYTES = 1 << 20;

    private final TimeSource time;
    private final Executor executor;

    /** The changed windows of each replica that is writing. Guarded by this. */
    private final Map<GroupReplica, Set<LedShare>> changed = new HashMap<>();

    /** @param executor must not reject tasks, of which there is one for each replica group */
    ShareWriter(TimeSource time, Executor executor) {
        this.time = time;
        this.executor = executor;
    }

    synchronized void schedule(GroupReplica replica, LedShare share) {
        boolean idle = !changed.containsKey(replica);
        changed.computeIfAbsent(replica, key -> new LinkedHashSet<>()).add(share);
        if (idle) {
            executor.execute(() -> write(replica));
        }
    }

    private void write(GroupReplica replica) {
        List<LedShare> shares = new ArrayList<>();
        List<ShareWrite> writes = new ArrayList<>();
        long bytes = 0;
        for (LedShare share : take(replica)) {
            if (bytes >= MAX_ENTRY_BYTES) {
                schedule(replica, share);
                continue;
            }
            Optional<ShareWrite> write = share.takeWrite(time.wallMillis());
            if (write.isPresent()) {
                shares.add(share);
                writes.add(write.get());
                bytes += write.get().getSerializedSize();
            }
        }
        if (writes.isEmpty()) {
            proceed(replica);
            return;
        }
        var unused = propose(replica, writes)
                .whenCompleteAsync(
                        (committed, failure) -> {
                            if (failure != null) {
                                LOG.debug(
                                        "The progress of share groups was not stored in {}", replica.group(), failure);
                            }
                            for (int i = 0; i < shares.size(); i++) {
                                if (failure == null
                                        && committed.result() instanceof GroupResult.SharesWritten written
                                        && written.applied().get(i)) {
                                    shares.get(i).written(committed.position().term());
                                } else {
                                    shares.get(i).retire();
                                }
                            }
                            proceed(replica);
                        },
                        executor);
    }

    private synchronized Set<LedShare> take(GroupReplica replica) {
        return Objects.requireNonNull(changed.put(replica, new LinkedHashSet<>()));
    }

    private synchronized void proceed(GroupReplica replica) {
        if (!changed.remove(replica, Set.of())) {
            executor.execute(() -> write(replica));
        }
    }

    static CompletableFuture<Committed<GroupResult>> propose(GroupReplica replica, List<ShareWrite> writes) {
        GroupCommand command = GroupCommand.newBuilder()
                .setShareWrites(ShareWrites.newBuilder().addAllWrites(writes))
                .build();
        try {
            return replica.propose(command);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
