package io.millrace.simulation.removal;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.backup.LedgerCalls;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.file.FileTree;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.log.Committed;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.TierInfo;
import io.millrace.common.removal.RemovalRules;
import io.millrace.controller.balance.MovePorts;
import io.millrace.controller.balance.MoveRunner;
import io.millrace.controller.codec.MetadataEntryCodec;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.erasure.ErasureLedgerApi;
import io.millrace.controller.erasure.command.ErasureCommands;
import io.millrace.controller.log.MetadataResult;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.controller.process.GroupCommandCodec;
import io.millrace.controller.process.PhaseWork;
import io.millrace.controller.process.ProcessSteps;
import io.millrace.controller.tier.command.TierCommands;
import io.millrace.controller.topic.command.TopicCommands;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.node.reader.BlockSlice;
import io.millrace.node.reader.Page;
import io.millrace.node.reader.ReadLimit;
import io.millrace.node.replica.PackingReplica;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.rig.StorageEvent;
import io.millrace.objectstore.DirectoryObjectStore;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.api.v1.ListErasuresRequest;
import io.millrace.proto.api.v1.ListErasuresResponse;
import io.millrace.proto.storage.v1.ErasureCommand;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.TopicCommand;
import io.millrace.server.tier.PlaceProbe;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Real metadata, replicas, jobs and a tier in a directory, in one thread and in virtual time. */
final class SimulatedCluster implements AutoCloseable, LedgerCalls {
    static final List<NodeId> NODES = List.of(new NodeId("n1"), new NodeId("n2"));
    static final List<GroupId> GROUPS = List.of(new GroupId(1), new GroupId(2));
    static final Duration DELETE_AFTER = Duration.ofMinutes(6);

    final SimulatedEnvironment env;
    final SystemEnvironment system = new SystemEnvironment();
    final RandomSource random;
    final RandomSource disks;
    final RemovalRules rules;
    final Path tier;
    final ObjectStore bucket;
    final List<String> violations = new ArrayList<>();

    /** The methods that nodes have called on each other. */
    final Set<String> calls = new TreeSet<>();

    /** Does a job's commit now, later or never, and may lose the response. */
    Function<Supplier<Committed<GroupResult>>, Committed<GroupResult>> faults = Supplier::get;

    /** Whether retention and compaction have had time to work on the restored records. */
    boolean hasRunSinceRestore;

    double diskFill;
    boolean controllersRespond = true;

    /** Whether an erasure also cuts the logs and rewrites the files of the replicas. */
    boolean purgesFiles;

    private final Path directory;
    private final MetadataStateMachine metadata;
    private final Map<GroupId, SimulatedGroup> groups = new TreeMap<>();
    private final Map<NodeId, SimulatedServer> servers = new TreeMap<>();
    private long index;

    /** Founds a cluster or, if the first node's directory was restored, starts the restored nodes. */
    SimulatedCluster(SimulatedEnvironment env, RemovalRules rules, Path directory, Path tier) throws IOException {
        this.env = env;
        this.directory = directory;
        this.tier = tier;
        random = env.random("cluster");
        bucket = new DirectoryObjectStore(Files.createDirectories(tier), "", random::nextLong, problem -> "");
        disks = env.random("disks");
        this.rules = rules;
        metadata = new MetadataStateMachine(
                Files.createDirectories(directory(NODES.get(0)).resolve("metadata")), (records, image) -> {});
        index = Math.max(0, metadata.open().index());
        boolean restored = image().cluster().restore().isPending();
        commit(
                restored
                        ? MetadataCommands.finishRestore("restored-" + now(), now())
                        : MetadataCommands.createCluster("first", "00".repeat(32), FeatureLevels.KNOWN));
        GROUPS.forEach(id -> groups.put(id, new SimulatedGroup(id, this)));
        boolean hasAll = !restored || Files.exists(directory(NODES.get(1)).resolve("groups"));
        for (NodeId node : hasAll ? NODES : NODES.subList(0, 1)) {
            commit(MetadataCommands.registerNode(new NodeInfo(node, node.value(), node.value(), "", 1, "")));
            start(node);
        }
        if (!restored) {
            commit(MetadataCommands.createGroups(
                    GROUPS.stream().map(id -> new GroupInfo(id, NODES, 0)).toList()));
            String marker = new PlaceProbe(bucket, random)
                    .probe(image().cluster(), now())
                    .marker();
            commit(TierCommands.set(new TierInfo(true, tier.toString(), marker, Duration.ofSeconds(30), DELETE_AFTER)));
        }
    }

    /** Starts a node, which crashes first if it is running. */
    void start(NodeId node) throws IOException {
        Optional.ofNullable(servers.get(node)).ifPresent(SimulatedServer::stop);
        groups.values().forEach(group -> group.start(node));
        servers.put(node, new SimulatedServer(node, this));
    }

    /** Lets one of the replicas close and purge log files, and pack. */
    void workOnAStore() {
        List<PackingReplica> stores = stores();
        stores.get(disks.nextInt(stores.size())).work();
    }

    /** Returns what has happened to the stores. */
    List<StorageEvent> events() {
        return stores().stream().flatMap(store -> store.events.stream()).toList();
    }

    private List<PackingReplica> stores() {
        return groups.values().stream()
                .flatMap(group -> group.stores().stream())
                .toList();
    }

    void createTopic(String name, int partitions, Map<String, String> configs) throws IOException {
        TopicCommand.Builder command = TopicCommand.newBuilder();
        command.getCreateBuilder().setName(name).setPartitionCount(partitions).putAllConfigs(configs);
        commit(TopicCommands.entry(command));
        runProcesses();
    }

    void runProcesses() throws IOException {
        for (ProcessInfo process : image().processes().values()) {
            PhaseWork work = ProcessSteps.step(process, image());
            for (PhaseWork.Call call : work.calls()) {
                group(call.group())
                        .commit(GroupCommand.parseFrom(GroupCommandCodec.encode(call.command(), image().cluster())));
            }
            commit(work.whenDone());
        }
    }

    MetadataResult commit(MetadataEntry command) {
        return metadata.apply(
                new LogPosition(1, ++index),
                MetadataEntryCodec.encode(
                        new Stamp(now(), Quotas.of(Limits.UNLIMITED), Optional.empty()),
                        command.toBuilder()
                                .setFeatureLevel(image().cluster().featureLevel())
                                .build()));
    }

    /** Deletes what a rehearsal has uploaded, as its operator does. */
    void cleanUp() throws IOException {
        FileTree.delete(tier.resolve(image().cluster().clusterId()));
    }

    /** Runs a restored cluster until it has applied its ledger of erasures. */
    void awaitReadable() {
        hasRunSinceRestore = !image().erasures().restored().isEmpty();
        // An erasure waits for the moves that the backup had caught.
        MoveRunner moves = new MoveRunner(new MovePorts(
                env,
                Runnable::run,
                this::image,
                () -> !image().erasures().restored().isEmpty(),
                request -> {
                    SimulatedGroup group = group(new GroupId(request.getGroup()));
                    return server(group.leader()).moves.run(group.replica(), request);
                },
                command -> CompletableFuture.completedFuture(commit(command)),
                version -> true));
        env.runUntil("the restored streams can be read", () -> {
            moves.tick();
            return image().erasures().restored().isEmpty();
        });
    }

    @Override
    public ListErasuresResponse list(ListErasuresRequest request) {
        return ErasureLedgerApi.list(image(), request);
    }

    @Override
    public void follow(ErasureFollower follower) {
        commit(ErasureCommands.entry(ErasureCommand.newBuilder().setFollow(follower)));
    }

    /** Returns the metadata of a coordinator that has decided all transactions below a number. */
    MetadataSnapshot snapshot(long firstUndecided) {
        return new MetadataSnapshot(
                image(),
                metadata.coordination().with(Transactions.EMPTY.withNumbersFrom(firstUndecided)),
                new LogPosition(1, index));
    }

    /** Returns what a reader of committed records gets from a partition, as "key=value" by offset. */
    NavigableMap<Long, String> read(String topic, int partition) {
        ShardInfo shard = shard(topic, partition);
        SimulatedGroup group = group(shard.group());
        NavigableMap<Long, String> records = new TreeMap<>();
        for (long at = 0; ; ) {
            CompletableFuture<Page> read =
                    server(group.leader()).reader.read(group.replica(), shard.uid(), at, ReadLimit.ofBytes(1 << 20));
            assertThat(read)
                    .as("the read of %s-%d at offset %d", topic, partition, at)
                    .isCompleted();
            Page page = read.join();
            for (BlockSlice slice : page.slices()) {
                slice.runs().stream()
                        .flatMap(List::stream)
                        .forEach(record -> records.put(
                                slice.block().baseOffset() + record.index(),
                                record.partitionKey() + "=" + new String(record.dataBytes(), StandardCharsets.UTF_8)));
            }
            if (!page.advances()) {
                return records;
            }
            at = page.next();
        }
    }

    /** Returns the keys of the objects that contain a text. */
    List<String> objectsWith(String text) {
        return bucket.list("", "", ObjectStore.UNLIMITED).stream()
                .filter(key -> {
                    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                    bucket.readTo(key, bytes);
                    return bytes.toString(StandardCharsets.ISO_8859_1).contains(text);
                })
                .toList();
    }

    ShardInfo shard(String topic, int partition) {
        return image().stream(topic).orElseThrow().shards().get(partition);
    }

    MetadataImage image() {
        return metadata.image();
    }

    SimulatedGroup group(GroupId id) {
        return groups.get(id);
    }

    SimulatedServer server(NodeId node) {
        return servers.get(node);
    }

    Path directory(NodeId node) {
        return directory.resolve(node.value());
    }

    long now() {
        return env.time().wallMillis();
    }

    @Override
    public void close() {
        servers.values().forEach(SimulatedServer::stop);
        groups.values().forEach(SimulatedGroup::close);

        system.close();
    }
}
