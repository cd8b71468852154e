package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.limits.Limits;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.memory.RetainedHeap;
import io.millrace.proto.storage.v1.EndedSessionState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.QueueCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each deployment leaves groups, members, transactional IDs and sessions with new names behind, and replaces short-lived topics and
 * queues. The controllers must end the twelfth month with the heap of the second. Share groups and groups of the SDK are promised to
 * stay, so {@code retention.idle-groups} is set.
 */
class YearOfDeploymentsTest {

    private static final int MONTH_DAYS = 30;

    @TempDir
    private Path directory;

    private ControllerCluster cluster;
    private Applications apps;

    @AfterEach
    void stop() {
        cluster.close();
    }

    @BeforeEach
    void start() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED).ready();
        cluster.idleGroupRetention = Optional.of(Duration.ofDays(14));
        apps = new Applications(cluster);
        apps.createStream("orders", 16);
    }

    @Test
    void twoDeploymentsAMonth() {
        live(15, 2);
    }

    @Test
    @Tag("long")
    void aDeploymentWith55NamesEachDay() {
        live(1, 55);
    }

    private void live(int days, int names) {
        Map<String, Long> second = Map.of();
        for (int day = days; day <= 12 * MONTH_DAYS; day += days) {
            deploy(day, names);
            // Members and workers expire, and the periodic work runs.
            for (int i = 0; i < 3; i++) {
                cluster.pass(Duration.ofMinutes(5));
            }
            cluster.pass(Duration.ofDays(days).minusMinutes(15));
            if (day == MONTH_DAYS || day == 5 * MONTH_DAYS) {
                changeLeaderAndRestart();
            }
            if (day == 2 * MONTH_DAYS) {
                second = heap();
            }
        }
        compare(second, heap());
    }

    /** The last thousand changes are kept for followers. They are replaced with equal ones, so that they cannot hide a leak. */
    private Map<String, Long> heap() {
        for (int i = 1000; i < 2000; i++) {
            propose(MetadataCommands.tagStream("orders", "", Map.of("build", "b" + i)));
        }
        return RetainedHeap.byClass(cluster.controllers);
    }

    /** Each class is compared too, because the total would hide a small leak. */
    private static void compare(Map<String, Long> second, Map<String, Long> twelfth) {
        long before = second.values().stream().mapToLong(Long::longValue).sum();
        long after = twelfth.values().stream().mapToLong(Long::longValue).sum();
        System.out.println(
                "Heap of three controllers: " + before + " bytes after two months, " + after + " after twelve");
        Map<String, Long> growth = new TreeMap<>();
        twelfth.forEach((type, bytes) -> growth.put(type, bytes - second.getOrDefault(type, 0L)));
        growth.values().removeIf(bytes -> bytes < 1000);
        assertThat(growth).isEmpty();
        assertThat(after).isBetween(before * 9 / 10, before * 11 / 10);
    }

    private void deploy(int day, int names) {
        for (int i = 0; i < names; i++) {
            String name = (1000 + day) + "-" + (1000 + i);
            assertThat(apps.commit("kafka-" + name, "orders", 16, day).hasError())
                    .isFalse();
            assertThat(apps.kafka()
                            .consumerHeartbeat(Applications.joining("billing", name, "orders"))
                            .hasError())
                    .isFalse();
            assertThat(apps.initTransactions("producer-" + name).hasError()).isFalse();
            propose(MetadataCommands.endSession(EndedSessionState.newBuilder()
                    .setId(name)
                    .setOwner("user/ann")
                    .setExpiresMillis(cluster.env.time().wallMillis() + 3_600_000)
                    .build()));
            if (i % 10 == 0) {
                assertThat(apps.kafka()
                                .shareHeartbeat(Applications.joining("share-" + name, name, "orders"))
                                .hasError())
                        .isFalse();
                apps.startWorker("sdk-" + name, "orders");
                assertThat(apps.work("shipping", name, "orders", Duration.ofSeconds(10)))
                        .isNotDone();
                churn(name);
            }
        }
    }

    /** Creates, uses and deletes a topic and a queue. */
    private void churn(String name) {
        apps.createStream("topic-" + name, 2);
        assertThat(apps.commit("tests", "topic-" + name, 2, 1).getResultsList()).containsExactly("NONE", "NONE");
        propose(MetadataCommands.deleteStream("topic-" + name, false));
        QueueCommand.Builder queue =
                QueueCommand.newBuilder().setName("queue-" + name).setId(name);
        propose(MetadataEntry.newBuilder()
                .setQueue(queue.setCreate(ByteString.EMPTY))
                .build());
        propose(MetadataEntry.newBuilder().setQueue(queue.setDelete(true)).build());
        cluster.nodes.commands.clear();
    }

    /**
     * Leadership changes only in the first half of the year, because it would also clear a leak of the leader. It changes before the first
     * measurement too, because a former leader keeps the access rules that it saw last.
     */
    private void changeLeaderAndRestart() {
        cluster.logs.lead(ControllerCluster.controller(2));
        cluster.env.runFor(Duration.ofSeconds(1));
        for (Controller controller : cluster.controllers) {
            controller.stateMachine().flush();
            controller.stateMachine().open();
        }
        cluster.logs.lead(ControllerCluster.controller(1));
        cluster.pass(Duration.ZERO);
    }

    private void propose(MetadataEntry command) {
        cluster.controllers.get(0).backend().propose(command).join();
    }
}
