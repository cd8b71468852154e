package io.millrace.raft;

import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.grpc.Channels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.ReplicatedStateMachine;
import io.millrace.raft.checkpoint.CheckpointFetcher;
import io.millrace.raft.checkpoint.CheckpointServer;
import io.millrace.raft.log.LogFailure;
import io.millrace.raft.member.ConfiguredVoters;
import io.millrace.raft.member.GracefulStop;
import io.millrace.raft.member.GroupStarter;
import io.millrace.raft.member.MemberChange;
import io.millrace.raft.member.MemberFiles;
import io.millrace.raft.metrics.RaftMetrics;
import io.millrace.raft.monitor.DeadLeaders;
import io.millrace.raft.monitor.HostHealth;
import io.millrace.raft.monitor.HostedReplicas;
import io.millrace.raft.monitor.LogKeeper;
import io.millrace.raft.monitor.UnheardLeaders;
import io.millrace.raft.replica.HostedGroup;
import io.millrace.raft.replica.RatisStateMachine;
import io.millrace.raft.transport.ForkGuard;
import io.millrace.raft.transport.PeerCheck;
import io.millrace.raft.transport.PeerProbe;
import io.millrace.raft.transport.PeersOnly;
import io.millrace.raft.transport.RatisServer;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.ratis.server.RaftServer.Division;
import org.jspecify.annotations.Nullable;

/**
 * The replicas of one process: one Raft server with a division for each group. It owns the Raft port, the logs on disk, and their
 * threads.
 *
 * <p>Call {@link #register} for each of {@link #storedGroups()}, then {@link #start}. After that, call {@link #create} and {@link
 * #remove} as the controllers direct, and finally {@link #stop}. Thread-safe. One JVM may have several hosts.
 */
public final class RaftHost implements AutoCloseable {

    private static final Duration FETCH_PAUSE = Duration.ofMillis(500);

    /** A first start waits for the other controllers, so they are asked often for this many rounds. */
    private static final int EAGER_ATTEMPTS = 100;

    private final RaftHostConfig config;
    private final Map<GroupId, HostedGroup<?>> groups = new ConcurrentHashMap<>();
    private final MemberAddresses addresses = new MemberAddresses();
    private final SpaceBudget space;
    private final MemberFiles memberFiles;
    private final RatisServer server;
    private final HostThreads threads;
    private final CheckpointFetcher fetcher;
    private final CheckpointServer checkpointServer;
    private final GroupFactory factory;
    private final GroupStarter starter;
    private final LogKeeper keeper;
    private final HostRounds rounds;
    private final GracefulStop gracefulStop;
    private final MemberChange memberChange;
    private final DeadLeaders deadLeaders;
    private final PeerProbe probe;
    private final HostHealth health;
    private final ForkGuard forks;
    private final UnheardLeaders unheard;
    private final HostShutdown shutdown;
    private final FatalHandler fatal;
    private Optional<Founding> founding = Optional.empty();
    private boolean started;

    /**
     * Creates a host without opening anything.
     *
     * @param env clocks and timers
     * @param channels channels to other servers' gRPC ports, for checkpoints
     * @param endpoints returns a server's current gRPC endpoint, or empty to use the one given at creation
     * @param metrics the registry for this host's metrics
     * @param space the disk of the logs and of incoming checkpoints
     * @param fatal halts the process
     */
    public RaftHost(
            RaftHostConfig config,
            Environment env,
            Channels channels,
            Function<NodeId, Optional<String>> endpoints,
            CollectorRegistry metrics,
            SpaceBudget space,
            FatalHandler fatal) {
        this.config = config;
        this.space = space;
        this.fatal = fatal;
        NodeId self = config.self();
        RaftTuning tuning = config.tuning();
        Path storage = config.storageDir();
        memberFiles = new MemberFiles(storage.resolve("members"));
        server = new RatisServer(config, this::machine, addresses::raftAddress);
        threads = new HostThreads(self, env.timers());
        fetcher = new CheckpointFetcher(
                self,
                storage.resolve("staging"),
                space,
                env,
                channels,
                FETCH_PAUSE,
                tuning.checkpoints().round());

        factory = new GroupFactory(config, env, server, fetcher, endpoints, threads, fatal);
        probe = new PeerProbe(channels);
        starter = new GroupStarter(server, config, memberFiles, env, probe, factory::endpoint);
        health = new HostHealth(config, groups::values, probe, factory::endpoint, env.time(), threads.probing(), fatal);
        forks = new ForkGuard(storage, probe, factory::endpoint, env.time(), fatal);
        gracefulStop = new GracefulStop(self, probe, factory::endpoint);
        unheard = new UnheardLeaders(groups::values, health, gracefulStop);
        checkpointServer = new CheckpointServer(
                self.value(),
                new HostedReplicas(groups, starter, health, unheard, addresses::configured),
                env,
                tuning.checkpoints().bytesPerSecond(),
                tuning.checkpoints().forgetAfter());
        keeper = new LogKeeper(groups::values, tuning.flush(), space, env, fatal, checkpointServer.neededLog());
        rounds = new HostRounds(config, env, groups, threads, server, fetcher, factory, addresses, probe, fatal);
        memberChange = new MemberChange(self, probe, gracefulStop, threads.events());
        deadLeaders = new DeadLeaders(
                self,
                groups::values,
                probe,
                factory::endpoint,
                addresses::raftAddress,
                env.timers(),
                threads.connecting());
        shutdown = new HostShutdown(self, groups.values(), server, keeper);
        new RaftMetrics(groups, health, fetcher::receivedBytes).register(metrics);
    }

    /** Returns the budget that the state machines' background jobs must share with this host. */
    public SpaceBudget space() {
        return space;
    }

    /** Returns the groups with data on this disk. Each must be registered before the start. */
    public Set<GroupId> storedGroups() {
        return memberFiles.groups();
    }

    /** Returns the groups that cannot run yet, because their log was lost and they are waiting for the other members to be healthy. */
    public Set<GroupId> waitingGroups() {
        return groups.values().stream()
                .filter(starter::isWaiting)
                .map(HostedGroup::group)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the groups that were registered or created, and not removed. */
    public Set<GroupId> groups() {
        return new TreeSet<>(groups.keySet());
    }

    /**
     * Registers the state machine of a stored group, before the start.
     *
     * @return the group's log, which rejects proposals until the group runs
     */
    public synchronized <R> CommandLog<R> register(GroupId group, ReplicatedStateMachine<R> state) {
        if (started) {
            throw new IllegalStateException("register " + group + " before the start");
        }
        try {
            return add(
                            group,
                            memberFiles.read(group).stream()
                                    .map(addresses::asConfigured)
                                    .toList(),
                            state)
                    .log();
        } catch (IOException e) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "cannot read the members of " + group, e);
        }
    }

    /**
     * Registers the metadata group before the start. Its members are those of {@link #useAddresses}. Without a stored log,
     * the replica asks them whether the group exists. If they differ from the voters, the leader changes the voters.
     */
    public synchronized <R> CommandLog<R> registerMetadata(ReplicatedStateMachine<R> state, Founding permission) {
        founding = Optional.of(permission);
        return memberFiles.contains(GroupId.METADATA)
                ? register(GroupId.METADATA, state)
                : create(GroupId.METADATA, addresses.configured(), state);
    }

    /** Returns whether this server is so much slower than the others that it should not serve. This does not block. */
    public boolean isSlow() {
        return health.reading().problem().isPresent();
    }

    /** Returns a sentence for each reason why data groups cannot commit here, beyond the problems that their logs report. */
    public List<String> stalls() {
        List<String> stalls = new ArrayList<>();
        health.stall().ifPresent(stalls::add);
        new TreeMap<>(groups)
                .tailMap(GroupId.METADATA, false)
                .forEach((id, hosted) -> hosted.lag()
                        .stall()
                        .ifPresent(stall -> stalls.add("Its replica of group " + id.value() + " " + stall + ".")));
        return stalls;
    }

    /**
     * Creates the local replica of a group. Every member must make the same call. A group that is created before the start starts with
     * the others. This blocks briefly.
     */
    public synchronized <R> CommandLog<R> create(
            GroupId group, List<RaftMember> members, ReplicatedStateMachine<R> state) {
        requireMember(group, members);
        return begin(group, members, state, Optional.empty());
    }

    /**
     * Creates the local replica of a group that may be new, or may have run with an earlier disk of this server. It is one of the
     * {@link #waitingGroups} until all other members say that they are empty too, or until it could be {@linkplain #rebuild rebuilt}.
     */
    public synchronized <R> CommandLog<R> createOrRebuild(
            GroupId group, List<RaftMember> members, ReplicatedStateMachine<R> state) {
        requireMember(group, members);
        return begin(group, members, state, Optional.of(Founding.IF_ALL_ARE_EMPTY));
    }

    private void requireMember(GroupId group, List<RaftMember> members) {
        if (members.stream().noneMatch(member -> member.id().equals(config.self()))) {
            throw new IllegalArgumentException(config.self() + " is not among the members of " + group);
        }
    }

    /**
     * Recreates the local replica of an existing group after the disk was replaced. An empty voter could elect a leader that lacks
     * acknowledged entries, so the replica joins only when all other members are running and one of them leads. Until then it is one
     * of the {@link #waitingGroups}. This blocks briefly.
     */
    public synchronized <R> CommandLog<R> rebuild(
            GroupId group, List<RaftMember> members, ReplicatedStateMachine<R> state) {
        if (groups.containsKey(group)) {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, group + " exists on this server");
        }
        try {
            starter.beginsAnew(group);
        } catch (IOException e) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "cannot begin " + group + " anew", e);
        }
        return create(group, members, state);
    }

    /**
     * Creates an empty replica of a group that runs elsewhere. It neither votes nor responds until the group's leader adds it with
     * {@link #setMembers}. The leader may have added an earlier replica here, whose disk was replaced since. So this is one of the
     * {@link #waitingGroups} until the leader says that it is no voter, or until it could be {@linkplain #rebuild rebuilt}. This blocks briefly.
     *
     * @param members the current members of the group, without this server
     */
    public synchronized <R> CommandLog<R> join(
            GroupId group, List<RaftMember> members, ReplicatedStateMachine<R> state) {
        if (members.stream().anyMatch(member -> member.id().equals(config.self()))) {
            throw new IllegalArgumentException(config.self() + " is a member of " + group + " already");
        }
        return begin(group, members, state, Optional.of(Founding.NEVER));
    }

    /**
     * Sets the members' addresses from the settings, before any group is registered. They take precedence over the addresses in stored
     * logs, so these servers can move to other ports or hosts.
     */
    public synchronized void useAddresses(List<RaftMember> members) {
        addresses.configure(members);
    }

    /**
     * Also admits these servers to the Raft port, because a group may have elected a member that the local replica has not heard of.
     * Their addresses take precedence over those in stored logs, because a node can move, and a new one can get the ID of a removed one.
     *
     * @param registered returns the Raft addresses of the cluster's nodes, without blocking
     */
    public void admit(Supplier<Map<NodeId, String>> registered) {
        addresses.admit(registered);
    }

    /**
     * Makes this server give up its leaderships while it is the only member that the leading controller does not answer.
     *
     * @param silence returns the time since the last answer to a heartbeat, without blocking
     */
    public void watchController(Supplier<Duration> silence) {
        unheard.watch(silence);
    }

    /** Checks the sender of every Raft request before a replica sees it. Without this call, all senders are admitted. */
    public void checkPeers(PeerCheck check) {
        server.checkPeers(check);
    }

    /** Returns the members of each local group, as last given to {@link #create}, {@link #join} or {@link #membersAre}. */
    public Map<GroupId, Set<NodeId>> members() {
        Map<GroupId, Set<NodeId>> members = new TreeMap<>();
        groups.forEach((group, hosted) -> members.put(group, hosted.membership().ids()));
        return members;
    }

    /** Records the current members of a local group, so that they can be found if its log is lost. */
    public synchronized void membersAre(GroupId group, List<RaftMember> members) {
        HostedGroup<?> hosted = groups.get(group);
        if (hosted == null) {
            return;
        }
        try {
            memberFiles.write(group, members);
            hosted.membership().replace(members);
        } catch (IOException e) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "cannot record the members of " + group, e);
        }
    }

    /**
     * Sets the members of a group that this server leads. New members must already be running ({@link #join}), and catch up first. The
     * call is idempotent and does not block, but the change may take a long time.
     *
     * @return a future that fails with NOT_LEADER if another server leads or this one has transferred leadership because it is
     *     leaving, or with UNAVAILABLE if the call should be retried
     */
    public CompletableFuture<Void> setMembers(GroupId group, List<RaftMember> members) {
        HostedGroup<?> hosted = groups.get(group);
        return hosted == null
                ? CompletableFuture.failedFuture(
                        new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, group + " does not run on this server"))
                : memberChange.to(hosted, members);
    }

    private <R> CommandLog<R> begin(
            GroupId group, List<RaftMember> members, ReplicatedStateMachine<R> state, Optional<Founding> permission) {
        HostedGroup<R> hosted = add(group, members, state);
        try {
            if (started) {
                starter.start(hosted, permission);
            }
            return hosted.log();
        } catch (IOException | RuntimeException e) {
            giveUp(hosted, e);
            throw new MillraceException(ErrorCode.UNAVAILABLE, "cannot create " + group + ": " + e.getMessage(), e);
        }
    }

    /** Makes way for another attempt. But a log that runs may have voted already, and cannot be taken back. */
    private void giveUp(HostedGroup<?> hosted, Exception failure) {
        if (starter.stopWaiting(hosted) || hosted.handle().division() == null) {
            groups.remove(hosted.group());
            hosted.machine().closeState();
        } else if (hosted.progress().failed()) {
            fatal.fatal(LogFailure.describe(hosted.group(), hosted.progress().directory(), failure), failure);
        }
    }

    /**
     * Opens the Raft port and starts all groups known so far. This blocks while the logs are read.
     *
     * @throws IOException if the port is in use or the directory is unusable
     */
    public synchronized void start() throws IOException {
        DurableFiles.createDirectories(config.storageDir());
        fetcher.recover(groups.keySet());
        starter.makeNamesDurable();
        starter.doubtCopiedLogs(groups.values());
        server.start(
                deadLeaders::suspect,
                new PeersOnly(
                        () -> addresses.peers(groups.values()),
                        () -> addresses.hasPeers(config.self(), groups.values())),
                forks);
        started = true;
        server.useAddresses(addresses.configured());
        for (HostedGroup<?> hosted : new TreeMap<>(groups).values()) {
            starter.start(hosted, founding.filter(given -> hosted.group().equals(GroupId.METADATA)));
        }
        HostedGroup<?> metadata = groups.get(GroupId.METADATA);
        if (metadata != null && founding.isPresent()) {
            threads.eagerly(
                    () -> {
                        retryWaiting();
                        return !starter.isWaiting(metadata);
                    },
                    EAGER_ATTEMPTS);
            threads.everySecondSlowly(
                    new ConfiguredVoters(
                            config.self(),
                            metadata,
                            addresses.configured(),
                            probe,
                            memberChange,
                            gracefulStop,
                            memberFiles)::run);
        }
        rounds.start(health, unheard, keeper, starter);
    }

    /** Stops the local replica of a group and deletes its log. The state machine is closed, and its files are left to its owner. */
    public synchronized void remove(GroupId group) {
        HostedGroup<?> hosted = groups.remove(group);
        if (hosted == null) {
            return;
        }
        hosted.committed().close();
        try {
            if (starter.stopWaiting(hosted)) {
                starter.forget(hosted);
            } else {
                server.remove(hosted);
            }
            hosted.machine().closeState();
            fetcher.discard(group);
            memberFiles.delete(group);
        } catch (IOException e) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "cannot remove " + group, e);
        }
    }

    /** Returns the service that sends checkpoints to other members. Add it to the process's gRPC server. */
    public CheckpointServer checkpointService() {
        return checkpointServer;
    }

    /**
     * Transfers the leadership of all groups to members that have caught up, so that writers wait for one transfer instead of an
     * election. This blocks until that is done or a few seconds have passed. All groups keep running.
     */
    public void handOver() {
        gracefulStop.handOver(groups.values());
    }

    /**
     * Transfers the leadership of a group to a member, if that member's replica is running. Writes are rejected during the attempt, so
     * a member that may have just stopped is not asked. This does not block.
     *
     * @return a future that also succeeds if nothing was done because that replica is not running
     */
    public CompletableFuture<Void> handOver(GroupId group, NodeId target) {
        HostedGroup<?> hosted = groups.get(group);
        return hosted == null
                ? CompletableFuture.failedFuture(
                        new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, group + " does not run on this server"))
                : gracefulStop.handOver(
                        hosted,
                        hosted.members().stream()
                                .filter(member -> member.id().equals(target))
                                .toList());
    }

    /** Transfers leadership, makes the state durable, and closes. This takes seconds, and gives up after half a minute. */
    public synchronized void stop() {
        if (started) {
            threads.stopRounds();
            handOver();
            shutdown.flush();
            starter.stopping();
        }
        close(true);
    }

    /** Closes without transferring leadership or flushing. The log contains everything that is not durable elsewhere. */
    synchronized void closeAtOnce() {
        close(false);
    }

    private void close(boolean givesLogs) {
        threads.stopRounds();
        boolean wasStarted = started;
        started = false;
        shutdown.close(wasStarted, givesLogs);
        checkpointServer.close();
        fetcher.close();
        threads.close();
    }

    @Override
    public void close() {
        stop();
    }

    /** Restarts the groups whose log was lost, if their other members are now healthy. */
    void retryWaiting() {
        starter.run();
    }

    /** Returns the underlying Ratis object, for tests that inject faults. */
    @Nullable Division division(GroupId group) {
        HostedGroup<?> hosted = groups.get(group);
        return hosted == null ? null : hosted.handle().division();
    }

    private <R> HostedGroup<R> add(GroupId group, List<RaftMember> members, ReplicatedStateMachine<R> state) {
        HostedGroup<R> hosted = factory.hosted(group, members, state);
        if (groups.putIfAbsent(group, hosted) != null) {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, group + " exists on this server");
        }
        return hosted;
    }

    private RatisStateMachine<?> machine(GroupId group) {
        HostedGroup<?> hosted = groups.get(group);
        if (hosted == null) {
            throw new IllegalStateException(group + " is not registered");
        }
        return hosted.machine();
    }
}
