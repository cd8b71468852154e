package io.millrace.raft.transport;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.raft.RaftHostConfig;
import io.millrace.raft.RaftMember;
import io.millrace.raft.log.GroupUuid;
import io.millrace.raft.ratis.PatchCheck;
import io.millrace.raft.replica.HostedGroup;
import io.millrace.raft.replica.LagMonitor;
import io.millrace.raft.replica.LeadershipCheck;
import io.millrace.raft.replica.RatisErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.server.AppendStreams;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.util.ExitUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the one Ratis server. Built without any group, though Ratis would find the stored ones by itself: then one group
 * with a corrupt log fails the start of all. Groups are added one by one instead.
 */
public final class RatisServer {

    private static final Logger LOG = LoggerFactory.getLogger(RatisServer.class);

    private final RaftHostConfig config;
    private final Function<GroupId, StateMachine> machines;
    private final Function<NodeId, Optional<String>> addresses;
    private final Map<RaftGroupId, LeadershipCheck> checks = new ConcurrentHashMap<>();
    private final Map<RaftGroupId, HostedGroup<?>> added = new ConcurrentHashMap<>();

    private final Set<RaftGroupId> starting = ConcurrentHashMap.newKeySet();
    private final PeerGate strangers;
    private final GroupUuid uuids;
    private final ClientId admin = ClientId.randomId();
    private final AtomicLong calls = new AtomicLong();
    private volatile @Nullable RaftServer server;

    /** @param addresses returns the present Raft address of a server, if it is known, without blocking */
    public RatisServer(
            RaftHostConfig config,
            Function<GroupId, StateMachine> machines,
            Function<NodeId, Optional<String>> addresses) {
        this.addresses = addresses;
        this.config = config;
        this.machines = machines;
        strangers = new PeerGate(config.self());
        uuids = new GroupUuid(config.clusterName());
    }

    public void checkPeers(PeerCheck check) {
        strangers.use(check);
    }

    public RaftGroupId ratisId(GroupId group) {
        return uuids.of(group);
    }

    /** Where the group's log is. */
    public Path directory(GroupId group) {
        return logs().resolve(uuids.of(group).getUuid().toString());
    }

    /** Returns the parent of all groups' directories. */
    public Path logs() {
        return config.storageDir().resolve("log");
    }

    /** @param ended hears when a leader's stream of appends ends */
    public synchronized void start(EndedStreams.Heard ended, PeersOnly peers, ForkGuard forks) throws IOException {
        keepRatisFromEndingTheProcess();
        PatchCheck.requirePatches(RaftServer.class.getClassLoader());
        Files.createDirectories(logs());
        RaftProperties properties = RatisSettings.properties(config);
        RatisSettings.storageDir(properties, config.storageDir().resolve("none"));
        RatisSettings.removedDir(properties, config.storageDir().resolve("removed"));
        CompletableFuture<RaftServer> ratis = new CompletableFuture<>();
        Parameters parameters = RatisSettings.parameters(
                config,
                List.of(
                        new LeaderGate((id, message) -> objection(id, message, forks)),
                        new EndedStreams(ended, this::monitor),
                        strangers,
                        peers),
                responses -> AppendStreams.open(ratis.join(), responses));
        // Each kind of request gets a second attempt on the same connection.
        int timeout = 2 * RaftServerConfigKeys.Rpc.requestTimeout(properties).toIntExact(TimeUnit.SECONDS);
        ObservedGrpc.checks(parameters, checks, strangers, new SilentPeers(timeout), config.tls(), this::located);
        RaftServer built = RaftServer.newBuilder()
                .setServerId(RaftPeerId.valueOf(config.self().value()))
                .setStateMachineRegistry(id -> machines.apply(group(id)))
                .setProperties(properties)
                .setParameters(parameters)
                .setOption(RaftStorage.StartupOption.RECOVER)
                .build();
        ratis.complete(built);
        RatisSettings.storageDir(properties, logs());
        try {
            built.start();
        } catch (RuntimeException e) {
            built.close();
            throw new IOException("cannot listen for Raft on " + config.listenHost() + ":" + config.listenPort(), e);
        }
        server = built;
    }

    /**
     * Replaces the connections to peers that have stopped responding. Call this once a second; it does not block.
     *
     * @param closing runs tasks that wait for some seconds, in parallel
     */
    public void replaceDeadConnections(Executor closing) {
        RaftServer running = server;
        if (running != null) {
            ((StampedRpc) running.getServerRpc()).replaceDeadConnections(closing);
        }
    }

    private RaftPeer located(RaftPeer peer) {
        return addresses
                .apply(new NodeId(peer.getId().toString()))
                .map(address -> RaftPeer.newBuilder(peer).setAddress(address).build())
                .orElse(peer);
    }

    private @Nullable LagMonitor monitor(RaftGroupId id) {
        HostedGroup<?> hosted = added.get(id);
        return hosted == null ? null : hosted.lag();
    }

    /**
     * A group that is starting cannot be checked for forks yet. Ratis would also accept a checkpoint before the log is open,
     * after which the start fails as if the log could not be read.
     */
    private Optional<String> objection(RaftGroupId id, Object message, ForkGuard forks) {
        HostedGroup<?> hosted = added.get(id);
        if (starting.contains(id)) {
            return Optional.of("is starting");
        }
        return hosted == null || forks.admits(hosted, message)
                ? Optional.empty()
                : Optional.of("has committed entries that the leader lacks");
    }

    /** Ratis exits on a port that is taken, and makes itself the handler of all uncaught exceptions. */
    private static void keepRatisFromEndingTheProcess() {
        Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
        ExitUtils.disableSystemExit();
        Thread.setDefaultUncaughtExceptionHandler(before);
    }

    /** Makes these members known to Ratis, before any log names them. */
    public synchronized void useAddresses(List<RaftMember> members) throws IOException {
        running().getServerRpc().addRaftPeers(peers(members));
    }

    /** Starts one group from its log, or as a new one. Blocks while the log is read. */
    public synchronized void add(HostedGroup<?> hosted) throws IOException {
        RaftServer running = running();
        // A replica that is to join has no say before the leader takes it in: Ratis wants it to begin without peers.
        List<RaftPeer> voters = hosted.membership().ids().contains(config.self()) ? peers(hosted.members()) : List.of();
        RaftGroup group = RaftGroup.valueOf(ratisId(hosted.group()), voters);
        checks.put(group.getGroupId(), hosted.check());
        added.put(group.getGroupId(), hosted);
        starting.add(group.getGroupId());
        try {
            running.groupManagementAsync(GroupManagementRequest.newAdd(
                            admin, running.getId(), calls.incrementAndGet(), group, false))
                    .join();
            hosted.handle().opened(running);
        } catch (CompletionException e) {
            hosted.machine().releaseStorage();
            throw new IOException("cannot start " + hosted.group(), RatisErrors.unwrap(e));
        } finally {
            starting.remove(group.getGroupId());
        }
    }

    public synchronized void remove(HostedGroup<?> hosted) throws IOException {
        RaftServer running = running();
        hosted.handle().closed();
        try {
            running.groupManagementAsync(GroupManagementRequest.newRemove(
                            admin, running.getId(), calls.incrementAndGet(), ratisId(hosted.group()), true, false))
                    .join();
        } catch (CompletionException e) {
            throw new IOException("cannot remove " + hosted.group(), RatisErrors.unwrap(e));
        }
        checks.remove(ratisId(hosted.group()));
        added.remove(ratisId(hosted.group()));
    }

    /** Closes all groups; may take very long. */
    public void stop() {
        RaftServer running = takeServer();
        if (running != null) {
            try {
                running.close();
            } catch (IOException e) {
                LOG.warn("closing the Raft server", e);
            }
        }
    }

    private synchronized @Nullable RaftServer takeServer() {
        RaftServer running = server;
        server = null;
        return running;
    }

    private RaftServer running() throws IOException {
        RaftServer running = server;
        if (running == null) {
            throw new IOException("the Raft server is not running");
        }
        return running;
    }

    private GroupId group(RaftGroupId id) {
        return uuids.parse(id.getUuid().toString())
                .orElseThrow(() -> new IllegalArgumentException(id + " is not a group of this cluster"));
    }

    public static List<RaftPeer> peers(List<RaftMember> members) {
        return members.stream()
                .map(member -> RaftPeer.newBuilder()
                        .setId(RaftPeerId.valueOf(member.id().value()))
                        .setAddress(member.raftAddress())
                        .build())
                .toList();
    }
}
