package io.millrace.node.queue.leader;

import com.google.protobuf.ByteString;
import io.millrace.proto.api.v1.NewMessage;
import io.millrace.proto.api.v1.PeekMessagesRequest;
import io.millrace.proto.api.v1.QueueMessage;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.QueueStats;
import io.millrace.proto.api.v1.ReceiptsRequest;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import io.millrace.proto.api.v1.SendResult;
import io.millrace.proto.storage.v1.Settlement;
import io.millrace.testkit.SimulatedEnvironment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Creates simulated queues whose network loses nothing, and makes calls that return when they are answered. */
final class QueueCalls {

    final SimulatedEnvironment env;
    private final PlantedBug bug;
    private final Map<String, SimulatedQueue> cluster = new HashMap<>();

    QueueCalls(long seed, PlantedBug bug) {
        env = new SimulatedEnvironment(seed);
        this.bug = bug;
    }

    static QueueSpec.Builder standard() {
        return QueueWorld.STANDARD.toBuilder().setVisibilityTimeoutSeconds(600);
    }

    SimulatedQueue create(String name, QueueSpec.Builder spec) {
        SimulatedQueue queue = new SimulatedQueue(env, bug, name, spec.build(), cluster);
        queue.loseNoCalls();
        return queue;
    }

    SendResult send(SimulatedQueue queue, String body) {
        return send(queue, NewMessage.newBuilder(), body);
    }

    /** The body is the deduplication ID, and its first letter is the group. */
    SendResult sendOrdered(SimulatedQueue queue, String body) {
        return send(
                queue, NewMessage.newBuilder().setGroupId(body.substring(0, 1)).setDeduplicationId(body), body);
    }

    private SendResult send(SimulatedQueue queue, NewMessage.Builder message, String body) {
        message.setBody(ByteString.copyFromUtf8(body));
        return await(queue.leader().send(List.of(message.build()), "")).getResults(0);
    }

    static ReceiveMessagesRequest.Builder upTo(int count) {
        return ReceiveMessagesRequest.newBuilder().setMaxMessages(count);
    }

    List<QueueMessage> receive(SimulatedQueue queue, ReceiveMessagesRequest.Builder request) {
        return await(queue.leader().receive(request.build(), () -> false)).getMessagesList();
    }

    List<String> peek(SimulatedQueue queue) {
        PeekMessagesRequest request =
                PeekMessagesRequest.newBuilder().setMaxMessages(1000).build();
        return bodies(await(queue.leader().peek(request, () -> false)).getMessagesList());
    }

    void delete(SimulatedQueue queue, List<QueueMessage> messages) {
        ReceiptsRequest.Builder request = ReceiptsRequest.newBuilder();
        messages.forEach(message -> request.addReceiptsBuilder().setReceiptHandle(message.getReceiptHandle()));
        await(queue.leader().settle(request.build(), Settlement.Action.DELETE));
    }

    QueueStats stats(SimulatedQueue queue) {
        return await(queue.leader().stats());
    }

    static List<String> bodies(List<QueueMessage> messages) {
        return messages.stream().map(it -> it.getBody().toStringUtf8()).toList();
    }

    <T> T await(CompletableFuture<T> call) {
        env.runUntil("a call returns", call::isDone);
        return call.join();
    }
}
