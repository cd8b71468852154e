package io.millrace.server;

import io.millrace.common.env.TimeSource;
import io.millrace.common.id.GroupId;
import io.millrace.common.job.RepeatedWarnings;
import io.millrace.node.replica.repair.DamageListener;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.raft.FatalHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the operator that a disk is going bad, and ends the process when a store on it is beyond repair. */
final class DamageReports implements DamageListener {

    private static final Logger LOG = LoggerFactory.getLogger(DamageReports.class);

    private final FatalHandler fatal;
    private final RepeatedWarnings<BlockId> corruptBlocks;

    private record BlockId(long shardUid, long baseOffset) {}

    DamageReports(FatalHandler fatal, TimeSource time) {
        this.fatal = fatal;
        corruptBlocks = new RepeatedWarnings<>(time);
    }

    /** Whoever reads the block repairs it from a peer. */
    @Override
    public void blockDamaged(GroupId group, long shardUid, long baseOffset) {
        if (corruptBlocks.admit(new BlockId(shardUid, baseOffset))) {
            LOG.warn("A block of {} is corrupt on this disk: shard {} offset {}", group, shardUid, baseOffset);
        }
    }

    @Override
    public void storeDamaged(GroupId group, StorageFailedException failure) {
        fatal.fatal(
                "the replica of " + group
                        + " is corrupt beyond repair on this disk; restart this server to rebuild it from the"
                        + " other replicas",
                failure);
    }
}
