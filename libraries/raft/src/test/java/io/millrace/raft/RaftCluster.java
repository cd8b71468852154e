package io.millrace.raft;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.file.FileTree;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.grpc.Channels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.ReplicatedStateMachine;
import io.millrace.raft.log.GroupUuid;
import io.millrace.raft.ratis.LogDisk;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.LogCluster;
import io.millrace.testkit.RecordingStateMachine;
import io.millrace.testkit.TestPorts;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.ToIntFunction;

/** Three real hosts in this JVM, on loopback ports, each with one group (or more). */
final class RaftCluster implements LogCluster {

    static final GroupId GROUP = new GroupId(1);

    /** Small logs that are cut soon, short timeouts. */
    static final RaftTuning TUNING = RaftTuning.DEFAULT
            .withTimeouts(new RaftTuning.Timeouts(
                    Duration.ofMillis(800),
                    Duration.ofMillis(1600),
                    Duration.ofMillis(150),
                    Duration.ofMillis(300),
                    Duration.ofMillis(500),
                    Duration.ofSeconds(30)))
            .withSizes(new RaftTuning.Sizes(1 << 20, 8 << 20, 64 << 10))
            .withFlush(new RaftTuning.FlushPolicy(100 << 10, Duration.ofSeconds(60), 0, Duration.ofHours(1)));

    private final ToIntFunction<RaftMember> listenPorts;
    private final RaftTls tls;
    private final Path dir;
    private volatile RaftTuning tuning;
    private final List<GroupId> groups;
    private final List<RaftMember> members = new ArrayList<>();
    private final Map<NodeId, Node> nodes = new ConcurrentSkipListMap<>();
    private final SystemEnvironment env = new SystemEnvironment();
    private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();

    RaftCluster(Path dir, RaftTuning tuning, List<GroupId> groups) {
        this(dir, tuning, groups, null);
    }

    RaftCluster(Path dir, RaftTuning tuning, List<GroupId> groups, RaftTls tls) {
        this(dir, tuning, groups, tls, 3);
    }

    /** One host is a cluster without other replicas. */
    RaftCluster(Path dir, RaftTuning tuning, List<GroupId> groups, RaftTls tls, int hosts) {
        this(dir, tuning, groups, tls, hosts, member -> port(member.raftAddress()));
        nodes.values().parallelStream().forEach(Node::start);
    }

    /** Creates three hosts without starting them. They listen on the given ports, so that a relay can take their addresses. */
    static RaftCluster stopped(Path dir, RaftTuning tuning, ToIntFunction<RaftMember> listenPorts) {
        return stopped(dir, tuning, List.of(GROUP), listenPorts);
    }

    static RaftCluster stopped(
            Path dir, RaftTuning tuning, List<GroupId> groups, ToIntFunction<RaftMember> listenPorts) {
        return new RaftCluster(dir, tuning, groups, null, 3, listenPorts);
    }

    NodeId leaderOf(GroupId group) {
        return nodes().stream()
                .filter(node -> log(node, group).leadership().ready())
                .findFirst()
                .orElseThrow();
    }

    /** Writes a command until each follower has synced it on the thread of a socket. */
    void awaitSockets(String command) {
        write(GROUP, command);
        NodeId leader = leaderOf(GROUP);
        for (NodeId node : nodes().stream().filter(it -> !it.equals(leader)).toList()) {
            AtomicBoolean synced = new AtomicBoolean();
            try (FaultyDisk disk = new FaultyDisk(this, node)) {
                disk.beforeEachStep((step, path) -> synced.compareAndSet(
                        false,
                        step == LogDisk.Step.SYNC
                                && Thread.currentThread().getName().startsWith("raft-appends-")));
                await(node + " syncs on the thread of its socket", () -> {
                    write(GROUP, command);
                    return synced.get();
                });
            }
        }
    }

    private RaftCluster(
            Path dir,
            RaftTuning tuning,
            List<GroupId> groups,
            RaftTls tls,
            int hosts,
            ToIntFunction<RaftMember> listenPorts) {
        this.listenPorts = listenPorts;
        this.tls = tls;
        this.dir = dir;
        this.tuning = tuning;
        this.groups = groups;
        for (int i = 0; i < hosts; i++) {
            members.add(newMember(i));
        }
        members.forEach(member -> nodes.put(member.id(), new Node(member)));
    }

    /** A host without groups. */
    RaftMember addHost() {
        RaftMember member = newMember(nodes.size());
        Node node = new Node(member);
        node.first = List.of();
        nodes.put(member.id(), node);
        node.start();
        return member;
    }

    private static RaftMember newMember(int index) {
        return new RaftMember(
                new NodeId("n" + index), "127.0.0.1:" + TestPorts.next(), "127.0.0.1:" + TestPorts.next());
    }

    /** Begins an empty replica of {@link #GROUP} on a host, and waits until it runs. */
    void join(NodeId id, List<RaftMember> others) {
        askToJoin(id, others);
        await(id + " runs", () -> {
            host(id).retryWaiting();
            return host(id).waitingGroups().isEmpty();
        });
    }

    void askToJoin(NodeId id, List<RaftMember> others) {
        Node node = node(id);
        node.logs.put(GROUP, node.host.join(GROUP, others, node.machine(GROUP)));
    }

    /** Begins a replica of {@link #GROUP} again, on a host that has lost it. */
    void rebuild(NodeId id, List<RaftMember> all) {
        Node node = node(id);
        node.logs.put(GROUP, node.host.rebuild(GROUP, all, node.machine(GROUP)));
    }

    /** Deletes a host's replica of {@link #GROUP}, which is no longer a member. */
    void leave(NodeId id) {
        Node node = node(id);
        node.first = List.of();
        node.logs.remove(GROUP);
        node.host.remove(GROUP);
        disk(id, GROUP).wipe();
    }

    /** Closes the port on which a host serves checkpoints. */
    void stopServing(NodeId node) {
        node(node).server.shutdownNow();
    }

    void serveAgain(NodeId node) throws IOException {
        node(node).serve();
    }

    static RaftCluster start(Path dir) {
        return new RaftCluster(dir, TUNING, List.of(GROUP));
    }

    @Override
    public List<NodeId> nodes() {
        return List.copyOf(nodes.keySet());
    }

    List<RaftMember> members() {
        return members;
    }

    @Override
    public CommandLog<String> log(NodeId node) {
        return log(node, GROUP);
    }

    CommandLog<String> log(NodeId node, GroupId group) {
        return node(node).logs.get(group);
    }

    /** Null on a host that has no replica and on one that is down. */
    CommandLog<String> logOrNull(NodeId node) {
        return node(node).server == null ? null : node(node).logs.get(GROUP);
    }

    @Override
    public RecordingStateMachine machine(NodeId node) {
        return machine(node, GROUP);
    }

    RecordingStateMachine machine(NodeId node, GroupId group) {
        return node(node).machines.get(group);
    }

    RaftHost host(NodeId node) {
        return node(node).host;
    }

    Path storage(NodeId node) {
        return dir.resolve(node.value());
    }

    Path log(NodeId node, GroupId group, String what) {
        return storage(node)
                .resolve("log")
                .resolve(new GroupUuid("test").of(group).getUuid().toString())
                .resolve(what);
    }

    CollectorRegistry metrics(NodeId node) {
        return node(node).metrics;
    }

    RecordingStateMachine.Disk disk(NodeId node, GroupId group) {
        return node(node).disks.get(group);
    }

    private Node node(NodeId id) {
        return nodes.get(id);
    }

    @Override
    public void crash(NodeId node) {
        node(node).stop(RaftHost::closeAtOnce);
    }

    void stop(NodeId node) {
        node(node).stop(RaftHost::stop);
    }

    @Override
    public void restart(NodeId node) {
        node(node).start();
    }

    @Override
    public void wipe(NodeId node) {
        try {
            FileTree.delete(storage(node));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        node(node).disks.values().forEach(RecordingStateMachine.Disk::wipe);
        hasRun(node);
    }

    /** If the group is not on the host's disk at its next start, it is begun as one that has run before. */
    void hasRun(NodeId node) {
        node(node).beginning = RaftHost::rebuild;
    }

    /** If the group is not on the host's disk at its next start, the other members must say whether it has run before. */
    void mayHaveRun(NodeId node) {
        node(node).beginning = RaftHost::createOrRebuild;
    }

    private interface Beginning {
        CommandLog<String> begin(
                RaftHost host, GroupId group, List<RaftMember> members, ReplicatedStateMachine<String> state);
    }

    @Override
    public void await(String what, BooleanSupplier condition) {
        Await.until(what, condition, this::describe);
    }

    /** Waits until whoever leads the group has stored the command. */
    void write(GroupId group, String command) {
        AtomicBoolean proposed = new AtomicBoolean();
        await(
                command + " is stored",
                () -> nodes.values().stream()
                        .filter(node -> node.server != null)
                        .anyMatch(node -> {
                            CommandLog<String> log = node.logs.get(group);
                            if (log == null || !log.leadership().ready()) {
                                return false;
                            }
                            // A proposal that failed with its leader may have been stored.
                            return (proposed.getAndSet(true)
                                            && node.machines
                                                    .get(group)
                                                    .commands()
                                                    .contains(command))
                                    || succeeds(log, command);
                        }));
    }

    private static boolean succeeds(CommandLog<String> log, String command) {
        return log.propose(ByteBuffer.wrap(command.getBytes(StandardCharsets.UTF_8)))
                .handle((committed, failure) -> failure == null)
                .join();
    }

    private String describe() {
        StringBuilder text = new StringBuilder();
        nodes.forEach((id, node) -> node.logs.forEach((group, log) -> text.append("\n" + id + " " + group + " "
                + log.leadership() + " " + log.status() + " "
                + node.machines.get(group).commands().size())));
        return text.toString();
    }

    @Override
    public void close() {
        nodes.values().parallelStream().forEach(node -> node.stop(RaftHost::closeAtOnce));
        channels.values().forEach(ManagedChannel::shutdownNow);
        env.close();
    }

    /** Changes the settings of the hosts that start from now on. */
    void tune(RaftTuning next) {
        tuning = next;
    }

    static int port(String endpoint) {
        return Integer.parseInt(endpoint.substring(endpoint.indexOf(':') + 1));
    }

    private Channel channel(String endpoint) {
        return channels.computeIfAbsent(endpoint, target -> {
            String[] hostPort = target.split(":");
            return NettyChannelBuilder.forAddress(hostPort[0], Integer.parseInt(hostPort[1]))
                    .usePlaintext()
                    .build();
        });
    }

    private final class Node {

        private final RaftMember member;
        private final Map<GroupId, RecordingStateMachine.Disk> disks = new HashMap<>();
        private final Map<GroupId, RecordingStateMachine> machines = new ConcurrentHashMap<>();
        private final Map<GroupId, CommandLog<String>> logs = new ConcurrentHashMap<>();
        private List<GroupId> first = groups;
        private Beginning beginning = RaftHost::create;
        private CollectorRegistry metrics = new CollectorRegistry();
        private volatile RaftHost host;
        private volatile Server server;

        Node(RaftMember member) {
            this.member = member;
            groups.forEach(group -> disks.put(group, new RecordingStateMachine.Disk()));
        }

        void start() {
            int port = listenPorts.applyAsInt(member);
            RaftHostConfig config = new RaftHostConfig(
                    "test", member.id(), "127.0.0.1", port, member.raftAddress(), storage(member.id()), tuning, tls);
            Channels toOthers = RaftCluster.this::channel;
            metrics = new CollectorRegistry();
            host = new RaftHost(
                    config,
                    env,
                    toOthers,
                    id -> Optional.ofNullable(node(id)).map(other -> other.member.grpcEndpoint()),
                    metrics,
                    SpaceBudget.UNLIMITED,
                    BackgroundFailures::report);
            try {
                serve();
                for (GroupId group : host.storedGroups()) {
                    logs.put(group, host.register(group, machine(group)));
                }
                host.start();
                for (GroupId group : first) {
                    if (!host.groups().contains(group)) {
                        logs.put(group, begin(group));
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void serve() throws IOException {
            server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port(member.grpcEndpoint())))
                    .addService(host.checkpointService())
                    .build()
                    .start();
        }

        private CommandLog<String> begin(GroupId group) {
            return beginning.begin(host, group, members, machine(group));
        }

        private RecordingStateMachine machine(GroupId group) {
            RecordingStateMachine machine = new RecordingStateMachine(disks.get(group));
            machines.put(group, machine);
            return machine;
        }

        void stop(java.util.function.Consumer<RaftHost> how) {
            if (server != null) {
                how.accept(host);
                server.shutdownNow();
                server = null;
            }
        }
    }
}
