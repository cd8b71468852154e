package io.millrace.cli.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.cli.ClientCommands;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.terminal.Terminal;
import io.millrace.cli.terminal.TerminalTraits;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.BalanceInfo;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.api.v1.ListNodesRequest;
import io.millrace.proto.api.v1.ListNodesResponse;
import io.millrace.proto.api.v1.ListShardsRequest;
import io.millrace.proto.api.v1.ListShardsResponse;
import io.millrace.proto.api.v1.OperationsServiceGrpc;
import io.millrace.proto.internal.v1.AuditPass;
import io.millrace.proto.internal.v1.AuditServiceGrpc;
import io.millrace.proto.internal.v1.AuditTotals;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.internal.v1.DescribeAuditsRequest;
import io.millrace.proto.internal.v1.DescribeAuditsResponse;
import io.millrace.proto.internal.v1.FollowImageRequest;
import io.millrace.proto.internal.v1.ImageUpdate;
import io.millrace.proto.internal.v1.NotCompared;
import io.millrace.proto.internal.v1.StartAuditRequest;
import io.millrace.proto.internal.v1.StartAuditResponse;
import io.millrace.proto.storage.v1.BalanceRecord;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MovedPartition;
import io.millrace.proto.storage.v1.PartitionMove;
import io.millrace.proto.storage.v1.StreamState;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The command follows an audit while the cluster changes. The servers are scripted, and each pause plays the next change. */
class AuditRunTest {
    private static final String OLD = "old";
    private static final String NEW = "new";
    private static final String NOBODY = "";

    /** It has one partition, which begins in group 2. */
    private static final String STREAM = "orders";

    private static final long STREAM_UID = 7;
    private static final long MOVE_ID = 9;

    private final Map<String, Server> servers = new ConcurrentHashMap<>();
    private final Set<String> registered = ConcurrentHashMap.newKeySet();
    private final Map<Integer, String> leaders = new ConcurrentHashMap<>(Map.of(1, OLD, 2, OLD));
    private final Queue<Runnable> changes = new ArrayDeque<>();
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final List<MetadataRecord> metadata = new CopyOnWriteArrayList<>();
    private final List<Integer> audited = new CopyOnWriteArrayList<>();
    private final List<NotCompared> notCompared = new CopyOnWriteArrayList<>();

    /** The pass that another command has begun in group 2, in place of this one's. */
    private volatile @Nullable AuditPass otherPass;

    private volatile int partitionGroup;
    private volatile boolean controllerIsDown;
    private volatile boolean controllerIsOutOfReach;
    private volatile boolean auditsHaveEnded;

    @TempDir
    Path directory;

    @BeforeEach
    void start() throws IOException {
        for (String node : List.of(OLD, NEW)) {
            servers.put(
                    node,
                    NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                            .addService(new Groups())
                            .addService(new Nodes())
                            .addServices(node.equals(OLD) ? List.of(new Images().bindService()) : List.of())
                            .addService(new Audits(node))
                            .build()
                            .start());
        }
        registered.add(OLD);
        metadata.add(MetadataRecords.group(new GroupId(1), List.of()));
        metadata.add(MetadataRecords.group(new GroupId(2), List.of()));
        name(STREAM);
        move(2);
    }

    @AfterEach
    void stop() {
        servers.values().forEach(Server::shutdownNow);
    }

    @Test
    void aNodeThatJoinsDuringTheAuditIsAsked() throws IOException {
        changes.add(this::joinAndLead);

        assertThat(audit(0)).containsPattern("2 +new ");
    }

    @Test
    void aNodeThatJoinsBeforeTheAuditHasBegunIsAsked() throws IOException {
        leaders.put(2, NOBODY);
        changes.add(this::joinAndLead);

        assertThat(audit(0)).containsPattern("2 +new ");
    }

    @Test
    void thePartitionsOfADeletedGroupAreAuditedInTheirNewGroup() throws IOException {
        changes.add(() -> {
            move(1);
            leaders.remove(2);
        });

        assertThat(audit(0))
                .containsPattern("1 +old ")
                .containsOnlyOnce("group 2 no longer has shards")
                .containsOnlyOnce("1 partition moved during the audit, so groups [1] will be audited");
        assertThat(audited).containsExactly(1, 2, 1);
    }

    @Test
    void theReportHasWhatBothAuditsOfAGroupFound() throws IOException {
        changes.add(() -> move(1));

        assertThat(audit(0, "-o", "json"))
                .containsPattern("\"divergent\" ?: 3,\\s+\"damaged\" ?: 3,\\s+\"repaired\" ?: 6");
    }

    @Test
    void aPartitionThatLeavesAndReturnsIsAuditedAgain() throws IOException {
        changes.add(() -> {
            move(1);
            move(2);
        });

        audit(0, "--stream", STREAM);

        assertThat(audited).containsExactly(2, 2);
    }

    @Test
    void aPartitionThatWasBeingCopiedIsAuditedAgain() throws IOException {
        beginCopy();
        changes.add(this::endCopy);

        audit(0, "--stream", STREAM);

        assertThat(audited).containsExactly(2, 2);
    }

    @Test
    void aCopyThatNeverEndsFailsTheAudit() throws IOException {
        beginCopy();
        auditsHaveEnded = true;

        assertThat(audit(1)).contains("because partitions are still moving");
        assertThat(audited).containsExactly(1, 2);
    }

    @Test
    void aGroupThatTheStreamHasLeftIsNotAwaitedFromANewLeader() throws IOException {
        registered.add(NEW);
        leaders.put(2, NOBODY);
        changes.add(() -> leaders.put(2, OLD));
        changes.add(() -> {
            move(1);
            leaders.put(2, NEW);
        });

        assertThat(audit(0, "--stream", STREAM)).containsPattern("1 +old ");
    }

    @Test
    void aMoveToAGroupThatWasNotChosenFailsTheAudit() throws IOException {
        changes.add(() -> move(1));

        assertThat(audit(1, "--group", "2")).contains("audit them with --group 1");
        assertThat(audited).containsExactly(2);
    }

    @Test
    void aMoveIntoTheChosenGroupDoesNotMatter() throws IOException {
        changes.add(() -> move(1));

        audit(0, "--group", "1");

        assertThat(audited).containsExactly(1);
    }

    @Test
    void aStreamThatIsDeletedAfterAMoveFailsTheAudit() throws IOException {
        changes.add(() -> {
            move(1);
            name("orders-deleted");
        });

        assertThat(audit(1, "--stream", STREAM, "-o", "json")).containsPattern("\"movedOutTo\" ?: \\[\\s*1\\s*]");
    }

    @Test
    void theReportHasWhatADeletedGroupFound() throws IOException {
        changes.add(() -> leaders.put(2, NOBODY));
        changes.add(() -> {
            move(1);
            leaders.remove(2);
        });

        assertThat(audit(0)).containsPattern("2 +old +emptied +0 +0 B +1 +1 +2 ");
    }

    @Test
    void theAuditOfADeletedGroupIsNotReportedAsRunning() throws IOException {
        changes.add(() -> leaders.remove(2));

        assertThat(audit(0, "-o", "json"))
                .containsPattern("\"group\" ?: 2,\\s+\"leader\" ?: \"old\",\\s+\"running\" ?: false");
    }

    @Test
    void aNodeThatWasOnlyPartlyComparedFailsTheAudit() throws IOException {
        notCompared.add(
                NotCompared.newBuilder().setNodeId(NEW).setReason("was down").build());

        assertThat(audit(1)).contains("node new was only partly compared because it was down");
        audit(1, "--status");
    }

    @Test
    void anAuditThatCouldNotCheckMovesFails() throws IOException {
        controllerIsOutOfReach = true;

        assertThat(audit(1)).containsPattern("2 +old +done").contains("moves were not checked", "--endpoint");
    }

    @Test
    void theStartOfTheAuditWaitsForAController() throws IOException {
        controllerIsOutOfReach = true;
        changes.add(() -> controllerIsOutOfReach = false);

        assertThat(audit(0)).doesNotContain("incomplete");
    }

    @Test
    void theEndOfTheAuditWaitsForTheControllers() throws IOException {
        changes.add(() -> {
            move(1);
            controllerIsDown = true;
            auditsHaveEnded = true;
        });
        changes.add(() -> controllerIsDown = false);

        assertThat(audit(0)).containsOnlyOnce("no controller responds to tell whether partitions have moved");
        assertThat(audited).containsExactly(1, 2, 1);
    }

    @Test
    void aGroupWithoutALeaderIsNamedWhileTheCommandWaitsAndWhenItGivesUp() throws IOException {
        changes.add(() -> leaders.put(2, NOBODY));

        assertThat(audit(1))
                .containsOnlyOnce("the audit is waiting, because groups [2] have no leader")
                .contains(", and groups [2] have no leader");
    }

    @Test
    void anOutageOfTheControllersNeitherEndsTheWaitNorDeletesAGroup() throws IOException {
        changes.add(() -> {
            controllerIsDown = true;
            leaders.put(2, NOBODY);
        });
        changes.add(() -> leaders.put(2, OLD));
        changes.add(() -> controllerIsDown = false);

        assertThat(audit(0)).containsPattern("2 +old ");
    }

    @Test
    void theEndpointNeedNotBeAController() throws IOException {
        assertThat(audit(0, "--endpoint", endpoint(NEW))).containsPattern("2 +old ");
    }

    @Test
    void aLaterAuditOfAnotherCommandEndsBeforeThisOneBeginsAgain() throws IOException {
        changes.add(() -> otherAudit(2, 0));
        changes.add(() -> {});
        changes.add(() -> {
            assertThat(audited).as("while the other audit runs").containsExactly(1, 2);
            otherAudit(2, 3);
        });
        changes.add(() ->
                assertThat(audited).as("before its command has seen the end").containsExactly(1, 2));

        assertThat(audit(0)).containsOnlyOnce("another audit has taken the place of this one in group 2");
        assertThat(audited).containsExactly(1, 2, 2);
    }

    @Test
    void aFinishedGroupIsLeftToAnotherCommand() throws IOException {
        changes.add(() -> {
            leaders.put(1, NOBODY);
            auditsHaveEnded = true;
        });
        changes.add(() -> otherAudit(2, 0));
        changes.add(() -> leaders.put(1, OLD));

        assertThat(audit(0)).containsPattern("2 +old +done");
        assertThat(audited).containsExactly(1, 2);
    }

    @Test
    void anEarlierAuditThatANewLeaderContinuesIsReplaced() throws IOException {
        changes.add(() -> otherAudit(0, 0));

        audit(0);

        assertThat(audited).containsExactly(1, 2, 2);
    }

    private void otherAudit(long startedMillis, long endedMillis) {
        otherPass = AuditPass.newBuilder()
                .setId(-1)
                .setStartedMillis(startedMillis)
                .setEndedMillis(endedMillis)
                .build();
    }

    private void joinAndLead() {
        registered.add(NEW);
        leaders.put(2, NEW);
    }

    private void name(String stream) {
        metadata.add(MetadataRecords.stream(StreamState.newBuilder()
                .setUid(STREAM_UID)
                .setName(stream)
                .setStage(MetadataRecords.stage(StreamStatus.ACTIVE))));
    }

    private void move(int group) {
        partitionGroup = group;
        metadata.add(MetadataRecords.shard(
                STREAM_UID,
                new ShardInfo(
                        1, new ShardId(0), HashKeyRange.even(1).get(0), new GroupId(group), 1, List.of(), 0, -1)));
        metadata.add(BalanceInfo.recordOf(BalanceRecord.newBuilder()
                .setMoved(MovedPartition.newBuilder().setStreamUid(STREAM_UID).setEpochOffset(metadata.size()))));
    }

    private void beginCopy() {
        metadata.add(BalanceInfo.recordOf(BalanceRecord.newBuilder()
                .setMove(PartitionMove.newBuilder()
                        .setId(MOVE_ID)
                        .setStreamUid(STREAM_UID)
                        .setPhase(PartitionMove.Phase.COPYING))));
    }

    private void endCopy() {
        metadata.add(BalanceInfo.recordOf(BalanceRecord.newBuilder().setMoveGone(MOVE_ID)));
    }

    private String audit(int exitCode, String... options) throws IOException {
        Path config = Files.writeString(
                directory.resolve("millrace.yaml"),
                "node: {id: old}\ncluster: {controllers: ['old@" + endpoint(OLD) + ":1']}\n");
        PrintStream printed = new PrintStream(output, true, UTF_8);
        Terminal terminal = new Terminal(InputStream.nullInputStream(), printed, printed, TerminalTraits.NONE);
        CommandContext context = new CommandContext(terminal, new Script(), connection -> {
            throw new AssertionError("The command needs no client.");
        });
        CommandLine command = new CommandLine(new AuditCommand(context));
        ClientCommands.finish(command, context);

        int actual = command.execute(Stream.concat(
                        Stream.of("--wait", "--wait-timeout", "30s", "--config", config.toString()), Stream.of(options))
                .toArray(String[]::new));

        assertThat(actual).as(output.toString(UTF_8)).isEqualTo(exitCode);
        assertThat(changes).isEmpty();
        return output.toString(UTF_8);
    }

    private String endpoint(String node) {
        return "127.0.0.1:" + servers.get(node).getPort();
    }

    private static <T> void reply(StreamObserver<T> observer, T response) {
        observer.onNext(response);
        observer.onCompleted();
    }

    private <T> void replyAsController(StreamObserver<T> observer, T response) {
        if (controllerIsDown) {
            observer.onError(Status.UNAVAILABLE.asRuntimeException());
        } else {
            reply(observer, response);
        }
    }

    private final class Script implements Environment, Timers {
        private final SimulatedEnvironment simulated = new SimulatedEnvironment(1);

        @Override
        public TimeSource time() {
            return simulated.time();
        }

        @Override
        public Timers timers() {
            return this;
        }

        @Override
        public RandomSource random(String component) {
            return simulated.random(component);
        }

        @Override
        public Timer after(Duration delay, Runnable task) {
            if (!changes.isEmpty()) {
                changes.remove().run();
            }
            auditsHaveEnded |= changes.isEmpty();
            Timer timer = simulated.timers().after(delay, task);
            simulated.runFor(delay);
            return timer;
        }

        @Override
        public Timer every(Duration pause, Runnable task) {
            return simulated.timers().every(pause, task);
        }
    }

    private final class Groups extends AdminServiceGrpc.AdminServiceImplBase {
        @Override
        public void clusterStatus(ClusterStatusRequest request, StreamObserver<ClusterStatusResponse> observer) {
            ClusterStatusResponse.Builder status = ClusterStatusResponse.newBuilder();
            leaders.keySet().forEach(group -> status.addGroupsBuilder().setGroup(group));
            replyAsController(
                    observer, status.setMetadataVersion(metadata.size()).build());
        }

        @Override
        public void listShards(ListShardsRequest request, StreamObserver<ListShardsResponse> observer) {
            ListShardsResponse.Builder shards = ListShardsResponse.newBuilder();
            shards.addShardsBuilder().setGroup(partitionGroup);
            replyAsController(observer, shards.build());
        }
    }

    /** A controller that is behind: it sends an old snapshot in two parts, and then one change at a time. */
    private final class Images extends ControllerServiceGrpc.ControllerServiceImplBase {
        private static final int SNAPSHOT_VERSION = 4;

        @Override
        public void followImage(FollowImageRequest request, StreamObserver<ImageUpdate> observer) {
            if (controllerIsOutOfReach) {
                observer.onError(Status.UNAVAILABLE.asRuntimeException());
                return;
            }
            observer.onNext(update(SNAPSHOT_VERSION, 0, 1)
                    .setSnapshot(true)
                    .setComplete(false)
                    .build());
            observer.onNext(update(SNAPSHOT_VERSION, 1, SNAPSHOT_VERSION)
                    .setSnapshot(true)
                    .build());
            for (int version = SNAPSHOT_VERSION + 1; version <= metadata.size(); version++) {
                observer.onNext(update(version, version - 1, version).build());
            }
        }

        private ImageUpdate.Builder update(int version, int from, int to) {
            ImageUpdate.Builder update =
                    ImageUpdate.newBuilder().setVersion(version).setComplete(true);
            List.copyOf(metadata).subList(from, to).forEach(record -> update.addRecords(record.toByteString()));
            return update;
        }
    }

    private final class Nodes extends OperationsServiceGrpc.OperationsServiceImplBase {
        @Override
        public void listNodes(ListNodesRequest request, StreamObserver<ListNodesResponse> observer) {
            ListNodesResponse.Builder nodes = ListNodesResponse.newBuilder();
            registered.forEach(node -> nodes.addNodesBuilder().setNodeId(node).setEndpoint(endpoint(node)));
            replyAsController(observer, nodes.build());
        }
    }

    private final class Audits extends AuditServiceGrpc.AuditServiceImplBase {
        private final String node;
        private final Map<Integer, Long> auditIds = new ConcurrentHashMap<>();

        Audits(String node) {
            this.node = node;
        }

        private List<Integer> led() {
            return leaders.keySet().stream()
                    .filter(group -> node.equals(leaders.get(group)))
                    .toList();
        }

        @Override
        public void startAudit(StartAuditRequest request, StreamObserver<StartAuditResponse> observer) {
            List<Integer> begun = led().stream()
                    .filter(request.getGroupsList()::contains)
                    .filter(group -> request.getStreamName().isEmpty() || group == partitionGroup)
                    .toList();
            begun.forEach(group -> auditIds.put(group, request.getAuditId()));
            if (begun.contains(2)) {
                otherPass = null;
            }
            audited.addAll(begun);
            reply(observer, StartAuditResponse.newBuilder().addAllGroups(begun).build());
        }

        @Override
        public void describeAudits(DescribeAuditsRequest request, StreamObserver<DescribeAuditsResponse> observer) {
            DescribeAuditsResponse.Builder audits = DescribeAuditsResponse.newBuilder();
            led().forEach(group -> audits.addGroupsBuilder()
                    .setGroup(group)
                    .getStateBuilder()
                    .getPassBuilder()
                    .setId(auditIds.getOrDefault(group, 0L))
                    .setTotals(AuditTotals.newBuilder()
                            .setDivergent(1)
                            .setDamaged(1)
                            .setRepaired(2))
                    .addAllNotCompared(notCompared)
                    .setStartedMillis(1)
                    .setEndedMillis(auditsHaveEnded ? 2 : 0));
            AuditPass other = otherPass;
            audits.getGroupsBuilderList().stream()
                    .filter(group -> other != null && group.getGroup() == 2)
                    .forEach(group -> group.getStateBuilder().setPass(other));
            reply(observer, audits.build());
        }
    }
}
