package io.millrace.node.job.tier;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.log.Committed;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.TierCommand;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Proposes the commands of tiered storage. Thread-safe. */
final class TierLog {
    private static final Logger LOG = LoggerFactory.getLogger(TierLog.class);

    private final TimeSource time;

    TierLog(TimeSource time) {
        this.time = time;
    }

    /**
     * Waits until this replica has applied a command, and returns the index of its entry.
     *
     * @throws MillraceException RESOURCE_IN_USE if the state has rejected the command, or what the log throws
     */
    long commit(GroupReplica replica, TierCommand.Builder command) {
        Committed<GroupResult> committed =
                ShardRewriter.commit(replica, wrapped(command).build());
        if (committed.result() instanceof GroupResult.Refused refused) {
            throw new MillraceException(refused.code(), refused.message());
        }
        return committed.position().index();
    }

    /** Proposes a command that the next run would propose again, without waiting. */
    void send(GroupReplica replica, TierCommand.Builder command) {
        send(replica, wrapped(command));
    }

    void send(GroupReplica replica, GroupCommand.Builder command) {
        var unused = replica.propose(command.build()).whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.info(
                        "{}: a command of tiered storage failed and will be retried: {}",
                        replica.group(),
                        failure.toString());
            }
        });
    }

    private GroupCommand.Builder wrapped(TierCommand.Builder command) {
        return GroupCommand.newBuilder()
                .setTier(command.setNowMillis(time.clusterTime().millis()));
    }
}
