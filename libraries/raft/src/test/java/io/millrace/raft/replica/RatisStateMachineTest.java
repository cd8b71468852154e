package io.millrace.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine.OnDamage;
import io.millrace.raft.log.LogFiles;
import io.millrace.testkit.Await;
import io.millrace.testkit.RecordingStateMachine;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.ratis.proto.RaftProtos.FollowerInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RatisStateMachineTest {
    private static final LogPosition APPLIED = new LogPosition(1, 5);
    private static final RoleInfoProto FOLLOWER = RoleInfoProto.newBuilder()
            .setFollowerInfo(FollowerInfoProto.newBuilder()
                    .setLeaderInfo(ServerRpcProto.newBuilder()
                            .setId(RaftPeerProto.newBuilder()
                                    .setId(RaftPeerId.valueOf("b").toByteString()))))
            .build();

    /**
     * Ratis drops the whole log once it hears that a snapshot is installed. The leader's log starts either right after
     * the state, or later, in which case the leader sends a checkpoint that is no newer than the state.
     */
    @ParameterizedTest
    @ValueSource(longs = {6, 9})
    void appliedEntriesAreDurableBeforeRatisDropsTheLog(long startOfLeadersLog, @TempDir Path directory)
            throws IOException {
        RecordingStateMachine.Disk disk = new RecordingStateMachine.Disk();
        RecordingStateMachine state = new RecordingStateMachine(disk);
        RecordingStateMachine leader = new RecordingStateMachine(new RecordingStateMachine.Disk());
        leader.open();
        leader.advance(APPLIED);
        try (SystemEnvironment environment = new SystemEnvironment()) {
            RatisStateMachine<String> machine = follower(state, leader, directory, environment);
            machine.notifyTermIndexUpdated(APPLIED.term(), APPLIED.index());

            machine.notifyInstallSnapshotFromLeader(FOLLOWER, TermIndex.valueOf(1, startOfLeadersLog))
                    .join();
        }

        assertThat(new RecordingStateMachine(disk).open())
                .as("the state after a crash")
                .isEqualTo(APPLIED);
    }

    /** A result that waited in Ratis would make it reject the entries of a new leader for good. */
    @Test
    void aCheckpointIsHandedToRatisOnlyWhileALeaderAsksForIt(@TempDir Path directory) throws IOException {
        RecordingStateMachine leader = new RecordingStateMachine(new RecordingStateMachine.Disk());
        leader.open();
        leader.advance(APPLIED);
        try (SystemEnvironment environment = new SystemEnvironment()) {
            RatisStateMachine<String> machine = follower(
                    new RecordingStateMachine(new RecordingStateMachine.Disk()), leader, directory, environment);

            assertThat(machine.notifyInstallSnapshotFromLeader(FOLLOWER, TermIndex.valueOf(1, 4)))
                    .isCompletedExceptionally();
            leader.advance(new LogPosition(1, 6));
            assertThat(machine.notifyInstallSnapshotFromLeader(FOLLOWER, TermIndex.valueOf(1, 4)))
                    .isCompletedWithValue(TermIndex.valueOf(1, 5));
        }
    }

    /** Ratis deletes the old log on another thread. Its last entries may never have been committed, and would hide the checkpoint's. */
    @Test
    void theLogThatACheckpointReplacesIsNotGivenToTheState(@TempDir Path directory) throws IOException {
        RecordingStateMachine state = new RecordingStateMachine(new RecordingStateMachine.Disk());
        RecordingStateMachine leader = new RecordingStateMachine(new RecordingStateMachine.Disk());
        leader.open();
        leader.advance(APPLIED);
        Path log = Files.createDirectories(directory.resolve("current"));
        Files.createFile(log.resolve("log_0-2"));
        try (SystemEnvironment environment = new SystemEnvironment()) {
            RatisStateMachine<String> machine = follower(state, leader, directory, environment);
            assertThat(machine.notifyInstallSnapshotFromLeader(FOLLOWER, TermIndex.valueOf(1, 4)))
                    .isCompletedExceptionally();
            machine.notifyInstallSnapshotFromLeader(FOLLOWER, TermIndex.valueOf(1, 4))
                    .join();
            machine.pause();
            LogFiles listedEarlier = LogFiles.list(directory);
            FutureTask<Void> installation = new FutureTask<>(machine::reinitialize, null);
            Thread updater = new Thread(installation);
            updater.start();
            Await.until(
                    "the installation waits or ends",
                    () -> updater.getState() == Thread.State.TIMED_WAITING || installation.isDone());
            assertThat(machine.applied())
                    .as("the state that a crash would leave beside the old log")
                    .isEqualTo(LogPosition.NONE);
            Files.delete(log.resolve("log_0-2"));
            assertThat(installation).succeedsWithin(Await.LIMIT);
            machine.keptFiles().give(listedEarlier, 7);
            Files.createFile(log.resolve("log_6-7"));

            machine.keptFiles().give(LogFiles.list(directory), 7);
        }

        assertThat(state.logFiles()).containsOnlyKeys(new LogFile(log.resolve("log_6-7"), 6, 7));
    }

    private static RatisStateMachine<String> follower(
            RecordingStateMachine state, RecordingStateMachine leader, Path directory, SystemEnvironment environment)
            throws IOException {
        RatisStateMachine<String> machine = new RatisStateMachine<>(
                new GroupId(1),
                state,
                new LeadershipTracker(new NodeId("a"), Runnable::run),
                new GroupProgress(directory, environment.time()),
                (group, from, minIndex) -> CompletableFuture.completedFuture(leader.checkpoint()),
                (message, cause) -> {
                    throw new AssertionError(message, cause);
                },
                new MemberList(List.of()),
                Runnable::run);
        machine.open(OnDamage.KEEP_FILES);
        machine.initialize(serverWithoutLog(), RaftGroupId.emptyGroupId(), null);
        return machine;
    }

    private static RaftServer serverWithoutLog() {
        return (RaftServer) Proxy.newProxyInstance(
                RaftServer.class.getClassLoader(), new Class<?>[] {RaftServer.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("getId")) {
                        return RaftPeerId.valueOf("a");
                    }
                    throw new IOException("no log");
                });
    }
}
