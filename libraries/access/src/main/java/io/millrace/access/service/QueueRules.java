package io.millrace.access.service;

import io.millrace.access.Permission;
import io.millrace.access.QueueResources;
import io.millrace.access.ResourceNames;
import io.millrace.common.queue.QueueArns;
import io.millrace.common.queue.Queues;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Computes the permissions of calls on queues. SQS actions protect a standalone queue, and Kinesis actions protect a queue over a
 * stream. If this server does not know the queue, the call needs both, because the server that handles it may know more.
 */
final class QueueRules {

    /** The actions that a call needs on each kind of queue. */
    record Actions(List<String> standalone, List<String> overStream) {

        Actions(String standalone, String overStream) {
            this(List.of(standalone), List.of(overStream));
        }

        Actions and(Actions other) {
            return new Actions(concat(standalone, other.standalone), concat(overStream, other.overStream));
        }

        List<String> all() {
            return concat(standalone, overStream);
        }
    }

    static final String SEND = "sqs:SendMessage";

    private QueueRules() {}

    /** Returns the permissions for actions on the queue with a name. */
    static List<Permission> on(String name, Actions actions, ResourceNames names) {
        QueueArns arns = QueueResources.arns(names);
        Optional<DefinitionState> queue = names.lookup().definitions().find(Queues.KIND, name);
        if (queue.isEmpty()) {
            return concat(
                    each(actions.standalone(), arns.standalone(name)),
                    each(actions.overStream(), arns.overStream("*")));
        }
        return queue.get().getOwnsStream()
                ? each(actions.standalone(), arns.standalone(name))
                : each(actions.overStream(), arns.overStream(queue.get().getId()));
    }

    /** Returns the permissions for an action on a stream or, if it stores a standalone queue, for others on that queue. */
    static List<Permission> onStreamOrOwner(String stream, String action, Actions onOwner, ResourceNames names) {
        return Queues.owner(names.lookup().definitions(), stream)
                .map(queue -> on(queue.getName(), onOwner, names))
                .orElseGet(() -> each(List.of(action), names.stream(stream)));
    }

    /** Returns the permission to send to a standalone queue. */
    static Permission send(String queue, ResourceNames names) {
        return new Permission(SEND, QueueResources.arns(names).standalone(queue));
    }

    static List<Permission> each(List<String> actions, String resource) {
        return actions.stream().map(action -> new Permission(action, resource)).toList();
    }

    static <T> List<T> concat(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).distinct().toList();
    }

    /** A queue that this server does not know may be over any stream, because the server that handles the call may know more. */
    static Stream<String> sources(String name, ResourceNames names) {
        return names.lookup()
                .definitions()
                .find(Queues.KIND, name)
                .map(queue -> queue.getOwnsStream() ? Stream.<String>empty() : Stream.of(queue.getStreamName()))
                .orElseGet(() -> names.lookup().streamsOfUsers().stream());
    }
}
