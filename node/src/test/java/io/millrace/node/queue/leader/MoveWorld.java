package io.millrace.node.queue.leader;

import com.google.protobuf.ByteString;
import io.millrace.proto.api.v1.MoveTask;
import io.millrace.proto.api.v1.MoveTaskStatus;
import io.millrace.proto.api.v1.NewMessage;
import io.millrace.proto.api.v1.QueueMessage;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.ReceiptsRequest;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import io.millrace.proto.api.v1.ReceiveMessagesResponse;
import io.millrace.proto.api.v1.StartMoveTaskRequest;
import io.millrace.proto.storage.v1.Settlement;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Exemption;
import io.millrace.testkit.explore.Oracle;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Two messages of one group become dead letters one after the other, and are redriven. A third dies during the redrive. In the
 * end, workers empty both queues.
 */
final class MoveWorld {

    private static final String WORK = "work";
    private static final String FAILED = "failed";
    private static final List<String> GROUP = List.of("a1", "a2");
    private static final String LATECOMER = "b1";
    private static final Duration MOMENT = Duration.ofMillis(100);
    private static final Duration STEP_BACK = Duration.ofHours(1);

    private final Run run;
    private final boolean isOrdered;
    private final GatedQueues cluster;
    private final Oracle<String> oracle;
    private final List<String> acknowledged = new ArrayList<>();
    private List<String> backedUp = List.of();

    /** The redrive must move the records of the dead-letter queue before this offset. */
    private long redriveEnd;

    private String taskId = "";
    private boolean keepsOrder;

    MoveWorld(Run run, boolean isOrdered) {
        this.run = run;
        this.isOrdered = isOrdered;
        cluster = new GatedQueues(run);
        oracle = new Oracle<>(run);
        keepsOrder = isOrdered;
    }

    private QueueSpec spec(String queue) {
        QueueSpec.Builder spec =
                QueueCalls.standard().setRetentionSeconds(345_600).setOrdered(isOrdered);
        return (queue.equals(WORK) ? spec.setMaxReceiveCount(1).setDeadLetterQueue(FAILED) : spec).build();
    }

    void play() {
        run.allow(Exemption.REPEATS_AFTER_RESTORE);
        cluster.create(WORK, spec(WORK));
        cluster.create(FAILED, spec(FAILED));
        offerEvents();
        GROUP.forEach(this::send);
        for (int i = 0; i < 3; i++) {
            failToProcess();
        }
        for (int i = 0; i < 3 && !contents(WORK).isEmpty(); i++) {
            cluster.maintain();
        }
        checkOrder(contents(FAILED));
        keepsOrder &= contents(WORK).isEmpty();
        send(LATECOMER);
        failToProcess();
        redriveEnd = cluster.get(FAILED).end();
        var unused = redrive().thenAccept(task -> taskId = task.getTaskId());
        cluster.pass(MOMENT);
        failToProcess();
        cluster.maintain();
        cluster.maintain();
        run.offer(Event.RESTORE, "at rest", 1, cluster::isBackingUp, this::restore);
        run.point("at rest");
        run.endFaults();
        cluster.publishMetadata();
        cluster.pass(MOMENT);
        recover();
        judge();
    }

    /** The holds begin after the leaders have started, as when an upgrade is finalized. */
    void playHeld() {
        run.allow(Exemption.REPEATS_AFTER_RESTORE);
        cluster.create(WORK, spec(WORK));
        cluster.create(FAILED, spec(FAILED));
        run.offer(Event.LATE_METADATA, 1, () -> true, cluster::holdMetadataBack);
        run.point("start");
        cluster.holdDeadLetters(WORK);
        cluster.holdDeadLetters(FAILED);

        send(GROUP.getFirst());
        failToProcess();
        failToProcess();
        remove(contents(WORK));
        abandonMoves();
        cluster.skip(Duration.ofDays(6));
        cluster.maintain();

        offerBackup(WORK);
        run.point("old");
        var unused = redrive();
        cluster.pass(MOMENT);
        cluster.maintain();
        if (cluster.isBackingUp()) {
            run.offer(Event.RESTORE, "at rest", 1, () -> true, this::restore);
            run.point("at rest");
        }

        run.endFaults();
        cluster.publishMetadata();
        cluster.pass(MOMENT);
        recover();
        judge();
    }

    private void offerBackup(String queue) {
        run.offer(Event.BACKUP, queue, 1, () -> !cluster.isBackingUp(), () -> {
            backedUp = List.copyOf(acknowledged);
            cluster.backUp(queue);
        });
    }

    private void offerEvents() {
        for (String queue : List.of(WORK, FAILED)) {
            run.offer(
                    Event.LEADER_CHANGE,
                    queue,
                    2,
                    () -> true,
                    () -> cluster.get(queue).changeLeader(false));
            run.offer(
                    Event.LEADER_CHANGE,
                    queue + " and back",
                    1,
                    () -> true,
                    () -> cluster.get(queue).changeLeader(true));
            offerBackup(queue);
            run.offer(Event.RECREATE, queue, 1, () -> !cluster.isBackingUp(), () -> {
                remove(contents(queue));
                cluster.create(queue, spec(queue));
                abandonMoves();
            });
        }
        run.offer(Event.RESTORE, 1, cluster::isBackingUp, this::restore);
        run.offer(Event.EXPIRE, 1, () -> true, () -> {
            remove(acknowledged);
            cluster.skip(Duration.ofDays(6));
            abandonMoves();
        });
        run.offer(Event.UPDATE, 1, () -> true, () -> {
            cluster.update(WORK, spec(WORK).toBuilder().clearDeadLetterQueue().build());
            abandonMoves();
        });
        run.offer(
                Event.UPDATE,
                "cancel",
                1,
                () -> !taskId.isEmpty(),
                () -> later(() -> {
                    var unused = cluster.get(FAILED).leader().cancelMove(taskId);
                    abandonMoves();
                }));
        run.offer(
                Event.RETRY_ERRORS,
                1,
                () -> true,
                () -> later(() -> {
                    keepsOrder = false;
                    var unused = redrive();
                }));
        run.offer(Event.LATE_METADATA, 1, () -> true, cluster::holdMetadataBack);
        run.offer(Event.CLOCK_AHEAD, 1, () -> true, () -> cluster.environment.jump(Duration.ofHours(25)));
        run.offer(Event.CLOCK_BACK, 1, () -> true, () -> cluster.environment.jump(STEP_BACK.negated()));
    }

    private void restore() {
        remove(acknowledged.stream().filter(it -> !backedUp.contains(it)).toList());
        cluster.restore();
    }

    private void later(Runnable call) {
        cluster.environment.timers().after(Duration.ZERO, call);
    }

    /** An interrupted move that is never repeated to the same queue in time leaves a message in both queues, and parts a group. */
    private void abandonMoves() {
        run.allow(Exemption.REPEATS_AFTER_INTERRUPTION);
        keepsOrder = false;
    }

    private void remove(List<String> bodies) {
        bodies.forEach(oracle::removed);
        redriveEnd = 0;
        keepsOrder = false;
    }

    private List<String> contents(String queue) {
        return cluster.get(queue).contents();
    }

    /** A standard queue does not recognize a repeated send, so its sender tries only once. */
    private void send(String body) {
        NewMessage.Builder message = NewMessage.newBuilder().setBody(ByteString.copyFromUtf8(body));
        if (isOrdered) {
            message.setGroupId(body.substring(0, 1)).setDeduplicationId(body);
        }
        oracle.acknowledged(body);
        oracle.removed(body);
        for (int i = isOrdered ? 10 : 1; i > 0 && !acknowledged.contains(body); i--) {
            var unused = cluster.get(WORK)
                    .leader()
                    .send(List.of(message.build()), "")
                    .thenRun(() -> acknowledge(body));
            cluster.pass(MOMENT);
        }
    }

    private void acknowledge(String body) {
        if (!acknowledged.contains(body)) {
            acknowledged.add(body);
            oracle.acknowledged(body);
        }
    }

    private void failToProcess() {
        var unused = cluster.get(WORK)
                .leader()
                .receive(QueueCalls.upTo(1).setVisibilityTimeoutSeconds(0).build(), () -> false);
        cluster.pass(Duration.ofMillis(600));
    }

    private CompletableFuture<MoveTask> redrive() {
        return cluster.get(FAILED)
                .leader()
                .startMove(StartMoveTaskRequest.newBuilder()
                        .setMaxPerSecond(isOrdered ? 1 : 0)
                        .build());
    }

    private <T> T await(CompletableFuture<T> call) {
        for (int i = 0; i < 50 && !call.isDone(); i++) {
            cluster.pass(MOMENT);
        }
        if (!call.isDone()) {
            throw new AssertionError("a call does not return");
        }
        return call.join();
    }

    private Optional<MoveTask> task(MoveTaskStatus status) {
        return await(cluster.get(FAILED).leader().moveTasks()).getTasksList().stream()
                .filter(it -> it.getStatus() == status)
                .reduce((newer, older) -> older);
    }

    /** Timeouts are times of the cluster, so they last longer after a step back. */
    private void recover() {
        for (int i = 0; i < 8 && task(MoveTaskStatus.MOVE_TASK_STATUS_RUNNING).isPresent(); i++) {
            cluster.skip(i == 2 ? STEP_BACK : Duration.ZERO);
            cluster.maintain();
        }
        task(MoveTaskStatus.MOVE_TASK_STATUS_RUNNING)
                .ifPresent(it -> run.violate(Violation.STUCK, "the redrive does not end: " + it));
        task(MoveTaskStatus.MOVE_TASK_STATUS_COMPLETED)
                .filter(it -> it.getTaskId().equals(taskId))
                .filter(it -> cluster.get(FAILED).hasMessageBefore(redriveEnd))
                .ifPresent(it -> run.violate(
                        Violation.FALSE_REPORT, "the redrive is complete, and has left " + contents(FAILED)));
    }

    private void judge() {
        List<String> arrived = new ArrayList<>();
        List<String> waiting = List.of("everything");
        for (int i = 0; i < 6 && !waiting.isEmpty(); i++) {
            arrived.addAll(process(WORK, false));
            arrived.addAll(process(FAILED, false));
            if (!cluster.get(WORK).definition.hasDeadLetterQueue()) {
                arrived.addAll(process(WORK, true));
            }
            waiting = new ArrayList<>(contents(WORK));
            waiting.addAll(contents(FAILED));
            if (!waiting.isEmpty()) {
                cluster.skip(STEP_BACK);
                cluster.maintain();
            }
        }
        oracle.judge(arrived, List.of(), waiting);
    }

    private List<String> process(String queue, boolean deadLetters) {
        LedQueue leader = cluster.get(queue).leader();
        ReceiveMessagesRequest request =
                QueueCalls.upTo(10).setDeadLetters(deadLetters).build();
        ReceiveMessagesResponse response = await(leader.receive(request, () -> false));
        ReceiptsRequest.Builder deletion = ReceiptsRequest.newBuilder().setDeadLetters(deadLetters);
        for (QueueMessage message : response.getMessagesList()) {
            deletion.addReceiptsBuilder().setReceiptHandle(message.getReceiptHandle());
        }
        if (deletion.getReceiptsCount() > 0) {
            await(leader.settle(deletion.build(), Settlement.Action.DELETE));
        }
        List<String> bodies = QueueCalls.bodies(response.getMessagesList());
        checkOrder(bodies);
        return bodies;
    }

    private void checkOrder(List<String> bodies) {
        if (keepsOrder && bodies.containsAll(GROUP) && bodies.indexOf(GROUP.get(0)) > bodies.indexOf(GROUP.get(1))) {
            run.violate(Violation.REORDERED, "a queue has " + bodies);
        }
    }
}
