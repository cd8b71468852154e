package io.millrace.console;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.DeleteQueueRequest;
import io.millrace.proto.api.v1.DescribeQueueRequest;
import io.millrace.proto.api.v1.DescribeStreamSummaryRequest;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.ListMoveTasksResponse;
import io.millrace.proto.api.v1.ListQueuesRequest;
import io.millrace.proto.api.v1.ListQueuesResponse;
import io.millrace.proto.api.v1.MoveTask;
import io.millrace.proto.api.v1.PeekMessagesRequest;
import io.millrace.proto.api.v1.Queue;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import io.millrace.proto.api.v1.QueueRequest;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.QueueStats;
import io.millrace.proto.api.v1.StartMoveTaskRequest;
import io.millrace.proto.api.v1.UpdateQueueRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/** The data of the pages about queues. As on other pages, the server makes the calls that the viewer is allowed to make. */
final class QueuePages {

    private QueuePages() {}

    /** Returns the queues that the viewer may describe and whose names contain a text. */
    static ObjectNode list(Viewer viewer, Viewer server, String text, int limit) {
        List<Queue> all = all(server, ListQueuesRequest.newBuilder());
        List<Queue> visible = visible(viewer, all);
        String wanted = text.strip().toLowerCase(Locale.ROOT);
        List<Queue> matching = visible.stream()
                .filter(it -> it.getName().toLowerCase(Locale.ROOT).contains(wanted))
                .toList();
        List<Queue> shown = matching.subList(0, Math.min(limit, matching.size()));
        List<Optional<QueueStats>> stats = server.tryAll(
                QueueServiceGrpc.getGetQueueStatsMethod(),
                shown.stream().map(it -> request(it.getName())).toList(),
                Function.identity());
        ObjectNode json = Json.object().put("all", visible.size()).put("matching", matching.size());
        // Only a viewer who may list queues learns whether there are others.
        json.put(
                "isRestricted",
                !viewer.may(QueueAdminServiceGrpc.getListQueuesMethod(), ListQueuesRequest.getDefaultInstance())
                        || visible.size() < all.size());
        ArrayNode rows = json.putArray("queues");
        for (int i = 0; i < shown.size(); i++) {
            ObjectNode row = settings(shown.get(i));
            stats.get(i)
                    .ifPresentOrElse(
                            it -> counts(it, row), () -> row.put("problem", "Its messages cannot be counted."));
            rows.add(row);
        }
        return json;
    }

    static ObjectNode queue(Viewer viewer, Viewer server, Visible visible, String name) {
        Queue queue = visible.look(QueueAdminServiceGrpc.getDescribeQueueMethod(), describing(name));
        ObjectNode json = settings(queue);
        List<MoveTask> tasks = List.of();
        try {
            counts(visible.look(QueueServiceGrpc.getGetQueueStatsMethod(), request(name)), json);
            if (queue.getSpec().getStreamName().isEmpty()) {
                tasks = visible.lookIfAllowed(QueueServiceGrpc.getListMoveTasksMethod(), request(name))
                        .map(ListMoveTasksResponse::getTasksList)
                        .orElse(List.of());
            }
        } catch (MillraceException e) {
            json.put("problem", "Its messages cannot be counted: " + e.getMessage());
        }
        json.set("tasks", Json.array(tasks, QueuePages::task));
        List<Queue> sources = all(server, ListQueuesRequest.newBuilder().setDeadLetterQueue(name));
        json.put("hasSources", !sources.isEmpty());
        json.set(
                "sources",
                Json.texts(visible(viewer, sources).stream().map(Queue::getName).toList()));
        json.set(
                "functions",
                Json.texts(visible.functions().stream()
                        .filter(it -> name.equals(it.getSpec().getQueueName())
                                || name.equals(it.getSpec().getOnFailure().getQueueName()))
                        .map(FunctionInfo::getName)
                        .toList()));
        if (queue.getSpec().getStreamName().isEmpty()) {
            visible.lookIfAllowed(
                            AdminServiceGrpc.getDescribeStreamSummaryMethod(),
                            DescribeStreamSummaryRequest.newBuilder()
                                    .setStreamName(Queues.ownStream(name))
                                    .setForHolds(true)
                                    .build())
                    .ifPresent(stream -> json.put("graceEndMillis", stream.getGraceEndMillis()));
        }
        PeekMessagesRequest peek =
                PeekMessagesRequest.newBuilder().setQueueName(name).build();
        json.putObject("may")
                .put("peek", viewer.may(QueueServiceGrpc.getPeekMessagesMethod(), peek))
                .put(
                        "peekDead",
                        viewer.may(
                                QueueServiceGrpc.getPeekMessagesMethod(),
                                peek.toBuilder().setDeadLetters(true).build()))
                .put("restore", viewer.may(QueueServiceGrpc.getRestoreDeadLettersMethod(), request(name)))
                .put(
                        "move",
                        viewer.may(
                                QueueServiceGrpc.getStartMoveTaskMethod(),
                                StartMoveTaskRequest.newBuilder()
                                        .setQueueName(name)
                                        .build()))
                .put(
                        "retention",
                        viewer.may(
                                QueueAdminServiceGrpc.getUpdateQueueMethod(),
                                UpdateQueueRequest.newBuilder()
                                        .setName(name)
                                        .setSpec(QueueSpec.newBuilder()
                                                .setRetentionSeconds(
                                                        queue.getSpec().getRetentionSeconds()))
                                        .build()))
                .put("purge", viewer.may(QueueServiceGrpc.getPurgeQueueMethod(), request(name)))
                .put(
                        "remove",
                        viewer.may(
                                QueueAdminServiceGrpc.getDeleteQueueMethod(),
                                DeleteQueueRequest.newBuilder().setName(name).build()));
        return json;
    }

    private static List<Queue> visible(Viewer viewer, List<Queue> queues) {
        return queues.stream()
                .filter(it -> viewer.may(QueueAdminServiceGrpc.getDescribeQueueMethod(), describing(it.getName())))
                .toList();
    }

    private static List<Queue> all(Viewer server, ListQueuesRequest.Builder request) {
        List<Queue> queues = new ArrayList<>();
        while (true) {
            ListQueuesResponse page = server.call(QueueAdminServiceGrpc.getListQueuesMethod(), request.build());
            queues.addAll(page.getQueuesList());
            if (!page.getMore()) {
                return queues;
            }
            request.setAfterName(queues.get(queues.size() - 1).getName());
        }
    }

    private static ObjectNode settings(Queue queue) {
        QueueSpec spec = queue.getSpec();
        return Json.object()
                .put("name", queue.getName())
                .put("createdMillis", queue.getCreatedMillis())
                .put("stream", spec.getStreamName())
                .put("ordered", spec.getOrdered())
                .put("visibilitySeconds", spec.getVisibilityTimeoutSeconds())
                .put("maxReceiveCount", spec.getMaxReceiveCount())
                .put("deadLetterQueue", spec.getDeadLetterQueue())
                .put("delaySeconds", spec.getDelaySeconds())
                .put("retentionSeconds", spec.getRetentionSeconds());
    }

    private static void counts(QueueStats stats, ObjectNode json) {
        json.put("available", stats.getAvailable())
                .put("inFlight", stats.getInFlight())
                .put("delayed", stats.getDelayed())
                .put("deadLetters", stats.getDeadLetters() + stats.getDeadLettersInFlight())
                .put("oldestMillis", stats.getOldestAgeMillis())
                .put("problem", stats.getProblem());
    }

    private static ObjectNode task(MoveTask task) {
        return Json.object()
                .put("id", task.getTaskId())
                .put("status", task.getStatus().name())
                .put("destination", task.getDestination())
                .put("moved", task.getMoved())
                .put("toMove", task.getToMove())
                .put("startedMillis", task.getStartedMillis())
                .put("failure", task.getFailureReason());
    }

    private static DescribeQueueRequest describing(String name) {
        return DescribeQueueRequest.newBuilder().setName(name).build();
    }

    private static QueueRequest request(String name) {
        return QueueRequest.newBuilder().setQueueName(name).build();
    }
}
