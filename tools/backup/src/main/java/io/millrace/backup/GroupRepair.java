package io.millrace.backup;

import io.grpc.StatusRuntimeException;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Pause;
import io.millrace.common.env.TimeSource;
import io.millrace.common.grpc.Channels;
import io.millrace.common.id.GroupId;
import io.millrace.proto.internal.v1.AuditServiceGrpc;
import io.millrace.proto.internal.v1.VerifyReplicaRequest;
import io.millrace.proto.internal.v1.VerifyReplicaResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Has the replicas of a group repair their corrupt blocks from each other, so that a backup can copy intact ones. */
final class GroupRepair {
    private static final Duration POLL = Duration.ofMillis(500);
    private static final long CALL_TIMEOUT_SECONDS = 10;

    /** How long the same blocks may wait for a repair. A verification is not limited: it takes as long as the data needs. */
    private static final Duration REPAIR_TIMEOUT = Duration.ofMinutes(2);

    private final Channels channels;
    private final Narrator narrator;

    GroupRepair(Channels channels, Narrator narrator) {
        this.channels = channels;
        this.narrator = narrator;
    }

    /**
     * Blocks until every replica that answers has verified its records.
     *
     * @throws CommandFailure if records are lost, or a repair makes no progress
     */
    void run(GroupId group, List<String> replicas) {
        narrator.say(
                group + ": the copy has a corrupt block; waiting for the replicas to verify and repair their records");
        replicas.forEach(endpoint -> ask(endpoint, group, true));
        for (String endpoint : replicas) {
            if (await(endpoint, group).getLostBlocks() > 0) {
                throw CommandFailure.refused(
                        group + " has records that are corrupt on every replica, so no backup was made."
                                + " 'millrace cluster status' names their streams. Keep the earlier backups, which may have the last"
                                + " copy. To give those records up for good, run 'millrace cluster skip-lost-records'");
            }
        }
    }

    private VerifyReplicaResponse await(String endpoint, GroupId group) {
        TimeSource time = narrator.environment().time();
        VerifyReplicaResponse answer = ask(endpoint, group, false);
        long changedNanos = time.monotonicNanos();
        while (!answer.getActivity().isEmpty() && answer.getLostBlocks() == 0) {
            if (time.monotonicNanos() - changedNanos > REPAIR_TIMEOUT.toNanos()) {
                throw CommandFailure.refused(group + ": the replica at " + endpoint + " " + answer.getActivity()
                        + " and is making no progress. 'millrace cluster status' shows the cause, such as"
                        + " a stopped replica or a full disk");
            }
            Pause.of(POLL, narrator.environment());
            VerifyReplicaResponse next = ask(endpoint, group, false);
            if (next.getVerifying() || !next.equals(answer)) {
                changedNanos = time.monotonicNanos();
            }
            answer = next;
        }
        return answer;
    }

    /** A replica that does not answer is not the one that the next copy comes from. */
    private VerifyReplicaResponse ask(String endpoint, GroupId group, boolean start) {
        try {
            return AuditServiceGrpc.newBlockingStub(channels.to(endpoint))
                    .withDeadlineAfter(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .verifyReplica(VerifyReplicaRequest.newBuilder()
                            .setGroup(group.value())
                            .setStart(start)
                            .build());
        } catch (StatusRuntimeException unavailable) {
            return VerifyReplicaResponse.getDefaultInstance();
        }
    }
}
