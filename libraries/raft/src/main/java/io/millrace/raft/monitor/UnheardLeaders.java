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
 * Gives up the leaderships of a server that Raft is content with, because its appends arrive, but that others do not hear. Thread-safe.
 *
 * <ul>
 *   <li>It cannot reach the leading controller, which takes it for dead and names none of its leaders to Kafka clients.
 *   <li>No other server can call it, so none can forward a request to it. If it leads the controllers, it takes all others for dead.
 * </ul>
 *
 * <p>A leader stays unless another member is free of that fault, so an outage of the controllers moves nothing.
 */
public final class UnheardLeaders {

    /** Heartbeats are a second apart. */
    private static final Duration RECENT = Duration.ofSeconds(3);

    /** Longer than an election of the controllers. */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(6);

    /** After an outage of the controllers, all servers reach them again within this many rounds. */
    private static final int SETTLED_ROUNDS = 5;

    private final Supplier<Collection<HostedGroup<?>>> groups;
    private final HostHealth health;
    private final GracefulStop leadership;
    private final Set<GroupId> handingOver = ConcurrentHashMap.newKeySet();
    private volatile Supplier<Duration> silence = () -> Duration.ZERO;
    private volatile int heardRounds;

    public UnheardLeaders(Supplier<Collection<HostedGroup<?>>> groups, HostHealth health, GracefulStop leadership) {
        this.groups = groups;
        this.health = health;
        this.leadership = leadership;
    }

    /** @param sinceLastAnswer returns the time since the controller last answered a heartbeat, without blocking */
    public void watch(Supplier<Duration> sinceLastAnswer) {
        silence = sinceLastAnswer;
    }

    boolean reachesController() {
        return heardRounds >= SETTLED_ROUNDS;
    }

    private boolean missesController(HostedGroup<?> group) {
        return !group.group().equals(GroupId.METADATA) && silence.get().compareTo(MAX_SILENCE) >= 0;
    }

    /** Makes one round, without blocking. One thread calls this once a second. */
    public void run() {
        heardRounds = silence.get().compareTo(RECENT) < 0 ? Math.min(SETTLED_ROUNDS, heardRounds + 1) : 0;
        for (HostedGroup<?> group : groups.get()) {
            if ((missesController(group) || health.isUncalled())
                    && group.leadership().current().ready()
                    && handingOver.add(group.group())) {
                var unused = leadership
                        .handOver(group, group.members(), member -> isBetter(group, member))
                        .whenComplete((done, failure) -> handingOver.remove(group.group()));
            }
        }
    }

    private boolean isBetter(HostedGroup<?> group, DescribeReplicaResponse member) {
        boolean isHeard =
                health.isUncalled() ? member.getConnected() : missesController(group) && member.getReachesController();
        return isHeard && member.getProblem().isEmpty();
    }
}
