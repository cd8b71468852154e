package io.millrace.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.log.CommandLog;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Followers store the last entry of a quiet group, and their streams break before they respond. */
class LostAcknowledgmentsIT {
    private static final String APPEND = "RaftServerImpl.appendEntries";

    private final Set<Object> unheard = ConcurrentHashMap.newKeySet();

    @TempDir
    Path directory;

    @AfterEach
    void repairStreams() {
        CodeInjectionForTesting.remove(APPEND);
    }

    @Test
    void aLoneWriteIsCommitted() {
        try (RaftCluster cluster = RaftCluster.start(directory)) {
            cluster.write(RaftCluster.GROUP, "first");
            CommandLog<String> leader = leader(cluster);
            loseAcknowledgments(
                    entry -> UTF_8.decode(Commands.of(entry)).toString().equals("lone"));

            assertThat(leader.propose(ByteBuffer.wrap("lone".getBytes(UTF_8)))).succeedsWithin(Duration.ofSeconds(25));
            assertThat(unheard).isNotEmpty();
        }
    }

    @Test
    void aLeaderWhoseFirstEntryIsNotAcknowledgedIsReplaced() {
        try (RaftCluster cluster = RaftCluster.start(directory)) {
            cluster.write(RaftCluster.GROUP, "first");
            CommandLog<String> leader = leader(cluster);
            cluster.await(
                    "all replicas have the entry",
                    () -> cluster.nodes().stream()
                            .allMatch(node -> cluster.machine(node).commands().contains("first")));
            long term = leader.leadership().term();
            loseAcknowledgments(entry -> entry.getTerm() > term && unheard.size() < 2);
            leader.stepDown().join();

            cluster.write(RaftCluster.GROUP, "second");
            assertThat(unheard).isNotEmpty();
        }
    }

    /** Each follower loses one response. gRPC resets a stream whose context times out, and Ratis still stores the entries. */
    private void loseAcknowledgments(Predicate<LogEntryProto> chosen) {
        CodeInjectionForTesting.put(APPEND, (follower, leader, arguments) -> {
            AppendEntriesRequestProto append = (AppendEntriesRequestProto) arguments[1];
            Context.CancellableContext call = callContext();
            return append.getEntriesList().stream().anyMatch(chosen)
                    && unheard.add(follower)
                    && call.cancel(new TimeoutException());
        });
    }

    private static Context.CancellableContext callContext() {
        return FieldSupport.extraction()
                .fieldValue("cancellableAncestor", Context.CancellableContext.class, Context.current());
    }

    private static CommandLog<String> leader(RaftCluster cluster) {
        return cluster.nodes().stream()
                .map(cluster::log)
                .filter(log -> log.leadership().ready())
                .findFirst()
                .orElseThrow();
    }
}
