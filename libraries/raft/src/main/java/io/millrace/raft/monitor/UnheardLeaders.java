package io.millrace.raft.monitor;

import io.millrace.common.id.GroupId;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import io.millrace.raft.member.GracefulStop;
import io.millrace.raft.replica.HostedGroup;
import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Gives up this server's leaderships while it cannot reach the leading controller. The controller takes such a server for dead, and
 * names none of its leaders to Kafka clients. A leader stays unless another member does reach the controller, so an outage of the
 * controllers moves nothing. Thread-safe.
 */
public final class UnheardLeaders {

    /** Heartbeats are a second apart. */
    private static final Duration RECENT = Duration.ofSeconds(3);

    /** Longer than an election of the controllers. */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(6);

    /** After an outage of the controllers, all servers reach them again within this many rounds. */
    private static final int SETTLED_ROUNDS = 5;

    private final Supplier<Collection<HostedGroup<?>>> groups;
    private final GracefulStop leadership;
    private final Set<GroupId> handingOver = ConcurrentHashMap.newKeySet();
    private volatile Supplier<Duration> silence = () -> Duration.ZERO;
    private volatile int heardRounds;

    public UnheardLeaders(Supplier<Collection<HostedGroup<?>>> groups, GracefulStop leadership) {
        this.groups = groups;
        this.leadership = leadership;
    }

    /** @param sinceLastAnswer returns the time since the controller last answered a heartbeat, without blocking */
    public void watch(Supplier<Duration> sinceLastAnswer) {
        silence = sinceLastAnswer;
    }

    boolean reachesController() {
        return heardRounds >= SETTLED_ROUNDS;
    }

    private boolean isUnheard() {
        return silence.get().compareTo(MAX_SILENCE) >= 0;
    }

    /** Makes one round, without blocking. One thread calls this once a second. */
    public void run() {
        heardRounds = silence.get().compareTo(RECENT) < 0 ? Math.min(SETTLED_ROUNDS, heardRounds + 1) : 0;
        if (!isUnheard()) {
            return;
        }
        for (HostedGroup<?> group : groups.get()) {
            if (!group.group().equals(GroupId.METADATA)
                    && group.leadership().current().ready()
                    && handingOver.add(group.group())) {
                var unused = leadership
                        .handOver(group, group.members(), this::isBetter)
                        .whenComplete((done, failure) -> handingOver.remove(group.group()));
            }
        }
    }

    private boolean isBetter(DescribeReplicaResponse member) {
        return isUnheard()
                && member.getReachesController()
                && member.getProblem().isEmpty();
    }
}
