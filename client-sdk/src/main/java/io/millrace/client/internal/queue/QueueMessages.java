package io.millrace.client.internal.queue;

import com.google.protobuf.UnsafeByteOperations;
import io.millrace.client.MessageAttribute;
import io.millrace.client.MoveTask;
import io.millrace.client.NewMessage;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueStats;
import io.millrace.client.SendResult;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.EntryError;
import io.millrace.proto.api.v1.Queue;
import io.millrace.proto.api.v1.QueueSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Converts between the SDK's types for queues and the messages of the API. */
public final class QueueMessages {

    private QueueMessages() {}

    /** Rounds up, so that a short timeout does not become none. */
    static int seconds(Duration duration) {
        long seconds = duration.getSeconds() + (duration.getNano() > 0 ? 1 : 0);
        return (int) Math.min(Integer.MAX_VALUE, notNegative(duration, seconds));
    }

    static int millis(Duration duration) {
        return (int) Math.min(Integer.MAX_VALUE, notNegative(duration, duration.toMillis()));
    }

    private static long notNegative(Duration duration, long value) {
        if (duration.isNegative()) {
            throw new IllegalArgumentException("the duration " + duration + " is negative");
        }
        return value;
    }

    /** Returns a specification with only the settings that are present. */
    public static QueueSpec.Builder spec(QueueSettings settings) {
        QueueSpec.Builder spec = QueueSpec.newBuilder().setOrdered(settings.ordered());
        settings.visibilityTimeout().map(QueueMessages::seconds).ifPresent(spec::setVisibilityTimeoutSeconds);
        settings.maxReceiveCount().ifPresent(spec::setMaxReceiveCount);
        settings.deadLetterQueue().ifPresent(spec::setDeadLetterQueue);
        settings.receiveWait().map(QueueMessages::seconds).ifPresent(spec::setReceiveWaitSeconds);
        settings.delay().map(QueueMessages::seconds).ifPresent(spec::setDelaySeconds);
        settings.retention().map(QueueMessages::seconds).ifPresent(spec::setRetentionSeconds);
        settings.contentBasedDeduplication().ifPresent(spec::setContentBasedDeduplication);
        return spec;
    }

    /** Returns all settings that apply to the queue's kind. */
    public static QueueSettings settings(QueueSpec spec) {
        QueueSettings settings = QueueSettings.defaults()
                .withOrdered(spec.getOrdered())
                .withVisibilityTimeout(Duration.ofSeconds(spec.getVisibilityTimeoutSeconds()))
                .withMaxReceiveCount(spec.getMaxReceiveCount())
                .withReceiveWait(Duration.ofSeconds(spec.getReceiveWaitSeconds()));
        if (spec.getStreamName().isEmpty()) {
            settings = settings.withDeadLetterQueue(spec.getDeadLetterQueue())
                    .withDelay(Duration.ofSeconds(spec.getDelaySeconds()))
                    .withRetention(Duration.ofSeconds(spec.getRetentionSeconds()));
            if (spec.getOrdered()) {
                settings = settings.withContentBasedDeduplication(spec.getContentBasedDeduplication());
            }
        }
        return settings;
    }

    static QueueDescription description(Queue queue) {
        return new QueueDescription(
                queue.getName(),
                queue.getId(),
                Instant.ofEpochMilli(queue.getCreatedMillis()),
                present(queue.getSpec().getStreamName()),
                settings(queue.getSpec()),
                Map.copyOf(queue.getTagsMap()));
    }

    static QueueStats stats(io.millrace.proto.api.v1.QueueStats stats) {
        return new QueueStats(
                stats.getAvailable(),
                stats.getInFlight(),
                stats.getDelayed(),
                stats.getDeadLetters(),
                stats.getDeadLettersInFlight(),
                Duration.ofMillis(stats.getOldestAgeMillis()),
                present(stats.getProblem()));
    }

    static io.millrace.proto.api.v1.NewMessage request(NewMessage message) {
        var request = io.millrace.proto.api.v1.NewMessage.newBuilder()
                .setBody(UnsafeByteOperations.unsafeWrap(message.body()))
                .setGroupId(message.groupId())
                .setDeduplicationId(message.deduplicationId());
        message.delay().map(QueueMessages::seconds).ifPresent(request::setDelaySeconds);
        message.attributes()
                .forEach((name, attribute) -> request.putAttributes(
                        name,
                        io.millrace.proto.api.v1.MessageAttribute.newBuilder()
                                .setDataType(attribute.dataType())
                                .setValue(UnsafeByteOperations.unsafeWrap(attribute.value()))
                                .build()));
        return request.build();
    }

    static SendResult result(io.millrace.proto.api.v1.SendResult result) {
        return new SendResult(
                result.getMessageId(),
                result.getSequenceNumber(),
                result.getDuplicate(),
                result.hasError() ? Optional.of(failure(result.getError())) : Optional.empty());
    }

    static QueueMessage message(io.millrace.proto.api.v1.QueueMessage message) {
        Map<String, MessageAttribute> attributes = new HashMap<>();
        message.getAttributesMap()
                .forEach((name, attribute) -> attributes.put(
                        name,
                        new MessageAttribute(
                                attribute.getDataType(), attribute.getValue().toByteArray())));
        return new QueueMessage(
                message.getMessageId(),
                message.getReceiptHandle(),
                message.getBody().toByteArray(),
                Map.copyOf(attributes),
                message.getGroupId(),
                message.getDeduplicationId(),
                message.getSequenceNumber(),
                Instant.ofEpochMilli(message.getSentMillis()),
                Instant.ofEpochMilli(message.getFirstReceiveMillis()),
                message.getReceiveCount(),
                message.getSenderId(),
                message.getDeadLetterSource(),
                message.getTraceHeader());
    }

    static MoveTask task(io.millrace.proto.api.v1.MoveTask task) {
        MoveTask.Status status = switch (task.getStatus()) {
            case MOVE_TASK_STATUS_RUNNING -> MoveTask.Status.RUNNING;
            case MOVE_TASK_STATUS_COMPLETED -> MoveTask.Status.COMPLETED;
            case MOVE_TASK_STATUS_CANCELED -> MoveTask.Status.CANCELED;
            case MOVE_TASK_STATUS_FAILED -> MoveTask.Status.FAILED;
            case MOVE_TASK_STATUS_UNSPECIFIED, UNRECOGNIZED ->
                throw new MillraceException(
                        ErrorCode.UNSUPPORTED,
                        "a move task has a status that this client does not support; upgrade the client");
        };
        return new MoveTask(
                task.getTaskId(),
                status,
                task.getDestination(),
                task.getMoved(),
                task.getToMove(),
                Instant.ofEpochMilli(task.getStartedMillis()),
                task.getFailureReason());
    }

    static MillraceException failure(EntryError error) {
        try {
            return new MillraceException(ErrorCode.valueOf(error.getCode()), error.getMessage());
        } catch (IllegalArgumentException unknownToThisVersion) {
            return new MillraceException(ErrorCode.INTERNAL, error.getCode() + ": " + error.getMessage());
        }
    }

    private static Optional<String> present(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(text);
    }
}
