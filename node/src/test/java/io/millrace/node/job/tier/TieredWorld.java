package io.millrace.node.job.tier;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.Reply;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.common.limits.Limits;
import io.millrace.common.limits.ShardCapacity;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.Committed;
import io.millrace.common.log.Leadership;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TierInfo;
import io.millrace.common.record.BatchBlocks;
import io.millrace.common.record.BlockCipher;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.catalog.StreamCatalog;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.fake.FakeCluster;
import io.millrace.node.fake.FakeLog;
import io.millrace.node.fake.LateNews;
import io.millrace.node.fake.ManualEnvironment;
import io.millrace.node.fake.Samples;
import io.millrace.node.iterator.IteratorTokens;
import io.millrace.node.job.JobRunner;
import io.millrace.node.job.clean.CleanerSettings;
import io.millrace.node.job.erase.ErasureApi;
import io.millrace.node.job.erase.ErasureParts;
import io.millrace.node.job.erase.ErasureSteps;
import io.millrace.node.job.erase.ReplicaPurger;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.load.LoadMeters;
import io.millrace.node.metrics.TrafficMetrics;
import io.millrace.node.peer.Peers;
import io.millrace.node.peer.Tips;
import io.millrace.node.reader.BlockSlice;
import io.millrace.node.reader.Page;
import io.millrace.node.reader.ReadLimit;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.replica.Commands;
import io.millrace.node.replica.GroupEntries;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.PackingReplica;
import io.millrace.node.replica.ReplicaRig;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.throttle.DiskWatermarks;
import io.millrace.node.throttle.Throttles;
import io.millrace.node.tier.TierPlace;
import io.millrace.node.tier.TierSettings;
import io.millrace.node.tier.TierStanding;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.EraseKeysResponse;
import io.millrace.proto.internal.v1.VerifyObjectRequest;
import io.millrace.proto.internal.v1.VerifyObjectResponse;
import io.millrace.proto.storage.v1.DataKeyState;
import io.millrace.proto.storage.v1.EncryptionState;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.ObjectRow;
import io.prometheus.client.CollectorRegistry;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** A tiered shard on real replicas, whose log, leader, store and time a test controls. It remembers every record. */
final class TieredWorld implements AutoCloseable {
    static final long UID = 10;
    static final Duration LOCAL_RETENTION = Duration.ofMinutes(10);
    static final Duration DELETE_AFTER = Duration.ofHours(2);
    static final Duration RETENTION = Duration.ofHours(24);

    final ManualEnvironment env = new ManualEnvironment();
    final FaultyStore store = new FaultyStore();
    final List<Server> servers = new ArrayList<>();
    /** The records that readers must get, by their offsets. */
    final NavigableMap<Long, Seen> expected = new TreeMap<>();
    /** Changes a node's command before it enters the log, or throws to reject it. */
    UnaryOperator<GroupCommand> beforeLog = UnaryOperator.identity();
    /** Runs after a node's command was applied, and may throw to lose the response. */
    Runnable afterLog = () -> {};

    Executor downloads = Runnable::run;
    TierSettings settings;
    boolean readsBack = true;
    double diskFill;

    /** How often a node has turned to the blocks on its disk. */
    int maintenanceCalls;

    int leader;

    /** The transaction of the next blocks, or 0. */
    long transaction;

    Executor erasing = Runnable::run;
    TierStanding standing = TierStanding.SOLE;

    private final GroupId group;
    private final List<GroupCommand> log = new ArrayList<>();
    private final MasterKeys masterKeys =
            MasterKeys.ofKeyring(() -> List.of("the passphrase of the tests"), env.random("keyring"));
    private ClusterInfo cluster = new ClusterInfo("first", Samples.TOKEN_KEY, 1000, FeatureLevels.KNOWN)
            .withTier(new TierInfo(true, "place", "first/marker/x", LOCAL_RETENTION, DELETE_AFTER));

    record Seen(long offset, String key, String value, long arrivalMillis, long timestampMillis) {}

    TieredWorld(Path directory, int replicas, int objectBytes) {
        this(directory, replicas, objectBytes, ReplicaRig.GROUP);
    }

    TieredWorld(Path directory, int replicas, int objectBytes, GroupId group) {
        this(directory, replicas, objectBytes, group, 0);
    }

    TieredWorld(Path directory, int replicas, int objectBytes, GroupId group, long seed) {
        this.group = group;
        ShardInfo shard = new ShardInfo(UID, new ShardId(0), HashKeyRange.ALL, group, 1000, List.of(), 0, -1);
        settings = new TierSettings(64 << 20, 0, objectBytes);
        for (int i = 0; i < replicas; i++) {
            servers.add(new Server(
                    i,
                    new FakeCluster(new NodeId("n" + i)),
                    PackingReplica.simulated(
                            directory.resolve("node" + i),
                            ReplicaRig.GROUP,
                            RemovalRules.STANDARD,
                            seed * replicas + i)));
        }
        learn(
                MetadataRecords.cluster(cluster),
                MetadataRecords.group(
                        group,
                        servers.stream().map(server -> server.view.self()).toList()),
                Samples.stream(StreamStatus.ACTIVE),
                Samples.record(shard));
        commit(Samples.open(shard));
    }

    void learn(MetadataRecord... records) {
        servers.forEach(server -> server.view.learn(records));
    }

    void change(UnaryOperator<ClusterInfo> change) {
        cluster = change.apply(cluster);
        learn(MetadataRecords.cluster(cluster));
    }

    void encrypt() {
        DataKeyState key = masterKeys.create(cluster, MasterKeys.DEFAULT_KEY_ID, Samples.STREAM_UID).join().toBuilder()
                .setGeneration(1)
                .setCreatedMillis(now())
                .build();
        learn(MetadataRecords.options(
                Samples.STREAM_UID,
                StreamOptions.NONE
                        .encryptedWith(MasterKeys.DEFAULT_KEY_ID)
                        .withEncryption(EncryptionState.newBuilder()
                                .setRequired(true)
                                .addKeys(key)
                                .build())));
        servers.forEach(server -> server.keys.refresh());
    }

    void stopEncrypting() {
        StreamOptions options =
                leader().view.image().stream(Samples.STREAM_UID).orElseThrow().options();
        learn(MetadataRecords.options(Samples.STREAM_UID, options.encryptedWith("")));
    }

    long now() {
        return env.time().wallMillis();
    }

    Server leader() {
        return servers.get(leader);
    }

    ShardOffsets offsets() {
        return leader().replica.shard(UID).orElseThrow().offsets();
    }

    void lead(int server) {
        leader = server;
        leader().catchUp();
    }

    /** Cuts the power of a server, which starts again with nothing in memory. */
    void crash(int number) {
        Server lost = servers.get(number);
        lost.disk.crash();
        Server started = new Server(number, lost.view, lost.disk);
        started.applied = lost.applied;
        started.keys.refresh();
        servers.set(number, started);
    }

    GroupResult commit(GroupCommand command) {
        log.add(command);
        return leader().catchUp();
    }

    /** Appends a Kafka batch whose records are written as "key=value", and returns its offsets. */
    OffsetRange append(long timestampMillis, String... records) {
        long base = offsets().end();
        BatchBuilder batch = new BatchBuilder(64, false);
        for (int i = 0; i < records.length; i++) {
            String[] parts = records[i].split("=", 2);
            batch.add(new BatchRecord(
                    StandardCharsets.UTF_8.encode(parts[0]),
                    StandardCharsets.UTF_8.encode(parts[1]),
                    RecordHeaders.NONE,
                    timestampMillis));
            expected.put(base + i, new Seen(base + i, parts[0], parts[1], now(), timestampMillis));
        }
        byte[] block = BatchBlocks.of(batch, BatchCompression.NONE, 0);
        BlockCipher cipher = leader().keys
                .forWriting(leader().view.image().stream(Samples.STREAM_UID).orElseThrow(), UID);
        if (cipher != null) {
            ByteBuffer encrypted = ByteBuffer.allocate(block.length + BlockCipher.OVERHEAD);
            cipher.encrypt(ByteBuffer.wrap(block), encrypted);
            block = encrypted.array();
        }
        commit(Commands.append(
                now(),
                Commands.inTransaction(Commands.block(UID, block), transaction).toBuilder()
                        .setMaxTimestampMillis(timestampMillis)
                        .build()));
        return new OffsetRange(base, base + records.length);
    }

    void appendAborted(long timestampMillis, String... records) {
        transaction = log.size();
        OffsetRange range = append(timestampMillis, records);
        commit(Commands.abort(transaction));
        transaction = 0;
        expected.subMap(range.from(), range.to()).clear();
    }

    /** Trims as the retention task does, and checks that only expired records go. */
    void expire(Duration retention) {
        long oldest = now() - retention.toMillis();
        long first = leader().reader
                .positions()
                .expiredBelow(leader().replica, UID, oldest)
                .join();
        commit(Commands.trim(UID, first));
        assertThat(expected.headMap(first).values()).allMatch(record -> record.arrivalMillis() < oldest, "has expired");
        expected.headMap(first).clear();
    }

    /** Lets time pass, and then has every server look for work. */
    void run(Duration later) {
        env.advance(later);
        servers.forEach(server -> server.tier.run());
    }

    /** Lets the local retention pass, and runs until everything can have been evicted. */
    void tierAll() {
        env.advance(LOCAL_RETENTION);
        for (int i = 0; i < 6; i++) {
            servers.forEach(Server::catchUp);
            run(Duration.ofSeconds(31));
        }
        servers.forEach(Server::catchUp);
    }

    /** Erases a key from the blocks and from the bucket, and returns the number of its records. */
    long erase(String key, boolean dryRun) {
        Server server = leader();
        EraseKeysRequest.Builder request = EraseKeysRequest.newBuilder()
                .setStreamName(Samples.STREAM)
                .addKeys(ByteString.copyFromUtf8(key))
                .setDryRun(dryRun);
        long erased = 0;
        EraseKeysResponse response;
        do {
            CompletableFuture<EraseKeysResponse> call =
                    Reply.to(observer -> server.erasures.eraseKeys(request.build(), observer));
            while (!call.isDone()) {
                env.advance(Duration.ofMillis(100));
            }
            response = call.join();
            erased += response.getErasedRecords();
            request.setContinuation(response.getContinuation());
        } while (!response.getContinuation().isEmpty());
        if (!dryRun) {
            expected.values().removeIf(record -> record.key().equals(key));
        }
        return erased;
    }

    /** Returns the keys of the objects that hold records. */
    List<String> objectKeys() {
        return store.objects.keySet().stream()
                .filter(key -> !key.contains("/names/") && !key.contains("/catalog/"))
                .toList();
    }

    boolean bucketContains(String text) {
        return store.objects.values().stream()
                .anyMatch(bytes -> new String(bytes, StandardCharsets.ISO_8859_1).contains(text));
    }

    List<ObjectRow> rows() {
        List<ObjectRow> rows = new ArrayList<>();
        leader().replica.tier().visitAll(rows::add);
        return rows;
    }

    @Override
    public void close() {
        servers.forEach(server -> server.disk.close());
    }

    /** Returns an object that answers some methods itself and passes the others on. */
    private static <T> T overriding(Class<T> type, T real, Map<String, Function<Object[], Object>> methods) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    try {
                        return methods.containsKey(method.getName())
                                ? methods.get(method.getName()).apply(arguments)
                                : method.invoke(real, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }

    /** One node with its replica. */
    final class Server {
        final FakeCluster view;
        final LateNews news;
        final PackingReplica disk;
        final GroupReplica replica;
        final DataKeys keys;
        final CollectorRegistry registry = new CollectorRegistry();
        final Tier tier;
        final ShardReader reader;
        final ErasureApi erasures;
        /** Changes what this replica applies. */
        UnaryOperator<GroupCommand> applies = UnaryOperator.identity();

        private final int number;
        private int applied;

        Server(int number, FakeCluster view, PackingReplica disk) {
            this.number = number;
            this.view = view;
            news = new LateNews(view);
            this.disk = disk;
            ReplicaRig rig = disk.rig;
            Object proposals = overriding(
                    CommandLog.class,
                    new FakeLog(group, view.self(), bytes -> new GroupResult.Done()),
                    Map.of(
                            "propose", arguments -> propose((ByteBuffer) arguments[0]),
                            "leadership", arguments -> new Leadership(1, new NodeId("n" + leader), leader == number)));
            replica = overriding(
                    GroupReplica.class,
                    rig.replica,
                    Map.of(
                            "log",
                            arguments -> proposals,
                            "propose",
                            arguments -> propose(GroupEntries.encode(
                                    (GroupCommand) arguments[0], view.image().cluster())),
                            "group",
                            arguments -> group,
                            "maintenance",
                            arguments -> {
                                maintenanceCalls++;
                                return rig.replica.maintenance();
                            }));
            view.replica(replica);
            keys = new DataKeys(
                    view::image, masterKeys, env.time(), env.random("nonces" + number + "-" + disk.rig.index()));
            tier = new Tier(
                    new TierPlace(Optional.of(store), () -> settings, () -> standing),
                    new Tier.Node(
                            env,
                            overriding(ClusterView.class, view, Map.of("diskFill", arguments -> diskFill)),
                            keys,
                            () -> DiskWatermarks.DEFAULTS,
                            RemoteBlocks.NONE,
                            new Pressures(env.time()),
                            TieredWorld.this::verify),
                    new TierThreads(Runnable::run, Runnable::run, Runnable::run, task -> downloads.execute(task)),
                    new JobRunner(env),
                    registry);
            Peers nobody = new Peers(
                    endpoint -> {
                        throw new AssertionError("No node has an address.");
                    },
                    Duration.ofSeconds(1));
            ServingContext context = new ServingContext(
                    env,
                    view,
                    new StreamCatalog(view),
                    nobody,
                    new Tips(view, nobody, env.timers(), Runnable::run),
                    new IteratorTokens(() -> new byte[1], env.time()),
                    new Throttles(() -> Limits.UNLIMITED, env),
                    new TrafficMetrics(registry),
                    new LoadMeters(() -> ShardCapacity.of(Limits.UNLIMITED), env));
            reader = new ShardReader(context, keys, tier.blocks(), Runnable::run);
            erasures = new ErasureApi(
                    context,
                    new ErasureSteps(
                            context,
                            news,
                            new ShardRewriter(keys),
                            (led, erased, state) -> new ReplicaPurger.Step(state, ""),
                            tier,
                            ErasureParts.NONE,
                            () -> CleanerSettings.DEFAULTS,
                            registry),
                    task -> erasing.execute(task));
        }

        GroupResult catchUp() {
            GroupResult last = null;
            while (applied < log.size()) {
                last = disk.apply(1, applies.apply(log.get(applied++)));
            }
            return last;
        }

        private CompletableFuture<Committed<GroupResult>> propose(ByteBuffer bytes) {
            try {
                GroupCommand command = beforeLog.apply(GroupCommand.parseFrom(bytes));
                if (leader != number) {
                    throw new MillraceException(ErrorCode.NOT_LEADER, "Another node leads.");
                }
                GroupResult result = commit(command);
                LogPosition position = new LogPosition(1, LogPosition.NONE.index() + log.size());
                afterLog.run();
                return CompletableFuture.completedFuture(new Committed<>(position, result));
            } catch (MillraceException | InvalidProtocolBufferException e) {
                return CompletableFuture.failedFuture(e);
            }
        }

        CompletableFuture<Page> page(long offset, int bytes) {
            return reader.read(replica, UID, offset, ReadLimit.ofBytes(bytes));
        }

        /** Reads from an offset to the end of the shard. */
        List<Seen> read(long from) {
            List<Seen> records = new ArrayList<>();
            for (Page page = page(from, 3000).join();
                    page.advances();
                    page = page(page.next(), 3000).join()) {
                records.addAll(records(page));
            }
            return records;
        }

        double metric(String name) {
            return registry.getSampleValue(name);
        }
    }

    static List<Seen> records(Page page) {
        List<Seen> records = new ArrayList<>();
        for (BlockSlice slice : page.slices()) {
            slice.runs()
                    .forEach(run -> run.forEach(record -> records.add(new Seen(
                            slice.block().baseOffset() + record.index(),
                            record.partitionKey(),
                            new String(record.dataBytes(), StandardCharsets.UTF_8),
                            slice.block().header().arrivalMillis(),
                            record.original().timestampMillis()))));
        }
        return records;
    }

    private CompletableFuture<?> verify(NodeId node, VerifyObjectRequest request) {
        if (!readsBack) {
            return CompletableFuture.completedFuture(null);
        }
        Server server = servers.stream()
                .filter(it -> it.view.self().equals(node))
                .findFirst()
                .orElseThrow();
        server.catchUp();
        return Reply.<VerifyObjectResponse>to(
                observer -> server.tier.service(Runnable::run).verifyObject(request, observer));
    }
}
