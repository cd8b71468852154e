package io.millrace.node.write;

import io.millrace.common.queue.Queues;
import io.millrace.node.queuestate.StepResult;
import io.millrace.proto.storage.v1.QueueStep;
import io.millrace.proto.storage.v1.SendStep;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A step of a queue that is to be committed.
 *
 * @param block the records of a send, which share the step's log entry; null for any other step
 * @param done is called once with the result, on a reply thread or, after an immediate rejection, on the caller's
 */
public record QueueWrite(QueueStep step, @Nullable EncodedBlock block, Consumer<StepResult> done) {

    /**
     * Returns whether it stores the messages of a move task. A hold must not reject those, because a queue and its dead-letter queue would
     * block each other. Only moves have this deduplication, and only dead letters move with their receives.
     */
    boolean isRedrive() {
        SendStep send = step.getSend();
        return send.getDeduplicationMillis() == Queues.MOVE_DEDUPLICATION.toMillis()
                && send.getMessagesList().stream().allMatch(message -> message.getReceiveCount() == 0);
    }
}
