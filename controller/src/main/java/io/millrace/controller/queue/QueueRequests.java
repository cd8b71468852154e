package io.millrace.controller.queue;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.millrace.access.policy.PolicyDocument;
import io.millrace.access.policy.PolicyType;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.CreateQueueRequest;
import io.millrace.proto.api.v1.DeadLetterSources;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.QueueStart;
import io.millrace.proto.api.v1.UpdateQueueRequest;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.QueueCommand;
import java.util.Set;
import java.util.TreeSet;

/** Validates the settings of queues and turns requests into commands. Rules that need the metadata are in the commands' handler. Pure. */
public final class QueueRequests {

    private static final int MIN_MESSAGE_BYTES = 1024;
    private static final int MAX_DEAD_LETTER_SOURCES = 10;
    private static final int MAX_KEY_ID = 2048;
    private static final int MAX_SPEC_BYTES = 32 * 1024;
    private static final Set<String> SQS_ATTRIBUTES =
            Set.of("FifoThroughputLimit", "KmsDataKeyReusePeriodSeconds", "RedriveAllowPolicy");
    private static final Set<Integer> STANDALONE_FIELDS = Set.of(
            QueueSpec.DEAD_LETTER_QUEUE_FIELD_NUMBER,
            QueueSpec.DELAY_SECONDS_FIELD_NUMBER,
            QueueSpec.RETENTION_SECONDS_FIELD_NUMBER,
            QueueSpec.MAX_MESSAGE_BYTES_FIELD_NUMBER,
            QueueSpec.CONTENT_BASED_DEDUPLICATION_FIELD_NUMBER,
            QueueSpec.DEDUPLICATE_PER_GROUP_FIELD_NUMBER,
            QueueSpec.SQS_ATTRIBUTES_FIELD_NUMBER,
            QueueSpec.POLICY_FIELD_NUMBER,
            QueueSpec.ENCRYPTION_KEY_ID_FIELD_NUMBER,
            QueueSpec.DEAD_LETTER_SOURCES_FIELD_NUMBER);

    private QueueRequests() {}

    static MetadataEntry create(CreateQueueRequest request, String id, ClusterInfo cluster) {
        return entry(QueueCommand.newBuilder()
                .setName(request.getName())
                .setId(id)
                .setReleaseHold(request.getExpireDeadLetters() && cluster.allows(FeatureLevels.HELD_QUEUES))
                .putAllTags(request.getTagsMap())
                .setCreate(created(request.getSpec()).toByteString()));
    }

    /** Checks the settings of a new queue, and returns them with their defaults. */
    public static QueueSpec created(QueueSpec requested) {
        QueueSpec given = withDefaultLimit(requested, QueueSpec.getDefaultInstance());
        check(given, given);
        boolean standalone = given.getStreamName().isEmpty();
        checkStart(given, standalone);
        QueueSpec.Builder spec = QueueSpec.newBuilder()
                .setVisibilityTimeoutSeconds(Queues.DEFAULT_VISIBILITY_SECONDS)
                .setMaxReceiveCount(0)
                .setReceiveWaitSeconds(0);
        if (standalone) {
            spec.setDeadLetterQueue("")
                    .setDelaySeconds(0)
                    .setRetentionSeconds(Queues.DEFAULT_RETENTION_SECONDS)
                    .setMaxMessageBytes(Queues.MAX_MESSAGE_BYTES)
                    .setPolicy("")
                    .setEncryptionKeyId("");
        } else {
            spec.setStart(QueueStart.QUEUE_START_LATEST);
        }
        if (standalone && given.getOrdered()) {
            spec.setContentBasedDeduplication(false).setDeduplicatePerGroup(false);
        }
        return spec.mergeFrom(given).build();
    }

    static MetadataEntry update(UpdateQueueRequest request, QueueSpec present, ClusterInfo cluster) {
        return entry(QueueCommand.newBuilder()
                .setName(request.getName())
                .setReleaseHold(request.getExpireDeadLetters() && cluster.allows(FeatureLevels.HELD_QUEUES))
                .setUpdate(changes(request.getSpec(), present).toByteString()));
    }

    /** Checks an update, and returns the settings that it changes. */
    public static QueueSpec changes(QueueSpec requested, QueueSpec present) {
        QueueSpec given = withDefaultLimit(requested, present);
        fixed(
                "stream_name",
                given.getStreamName().isEmpty() || given.getStreamName().equals(present.getStreamName()));
        fixed("ordered", !given.getOrdered() || present.getOrdered());
        fixed("start", given.getStartValue() == 0 || given.getStartValue() == present.getStartValue());
        fixed("start_millis", given.getStartMillis() == 0 || given.getStartMillis() == present.getStartMillis());
        check(given, present);
        return given;
    }

    /** An outage can exhaust any receive limit, so a queue gets one without asking only when it gets a dead-letter queue. */
    private static QueueSpec withDefaultLimit(QueueSpec given, QueueSpec present) {
        boolean needsLimit = !given.hasMaxReceiveCount()
                && !given.getDeadLetterQueue().isEmpty()
                && present.getMaxReceiveCount() == 0
                && present.getDeadLetterQueue().isEmpty();
        return needsLimit
                ? given.toBuilder()
                        .setMaxReceiveCount(Queues.RECEIVES_WITH_DEAD_LETTER_QUEUE)
                        .build()
                : given;
    }

    static MetadataEntry delete(String name) {
        return entry(QueueCommand.newBuilder().setName(name).setDelete(true));
    }

    private static MetadataEntry entry(QueueCommand.Builder command) {
        return MetadataEntry.newBuilder().setQueue(command).build();
    }

    /** Checks the settings that a request sets. The second specification determines the kind of queue. */
    private static void check(QueueSpec given, QueueSpec queue) {
        if (given.getSerializedSize() > MAX_SPEC_BYTES) {
            throw invalid(
                    "The settings have " + given.getSerializedSize() + " bytes; the limit is " + MAX_SPEC_BYTES + ".");
        }
        if (!given.getUnknownFields().asMap().isEmpty()) {
            throw invalid("This server does not know the settings with the numbers "
                    + given.getUnknownFields().asMap().keySet() + "; upgrade it.");
        }
        for (FieldDescriptor field : given.getAllFields().keySet()) {
            if (!queue.getStreamName().isEmpty() && STANDALONE_FIELDS.contains(field.getNumber())) {
                throw invalid("The setting " + field.getName()
                        + " applies only to standalone queues, and this queue reads stream " + queue.getStreamName()
                        + ". Leave it out.");
            }
        }
        if (!queue.getOrdered() && (given.getContentBasedDeduplication() || given.getDeduplicatePerGroup())) {
            throw invalid(
                    "Only FIFO queues deduplicate messages. Create the queue as an ordered one, or leave the setting out.");
        }
        range("visibility_timeout_seconds", given.getVisibilityTimeoutSeconds(), 0, Queues.MAX_VISIBILITY_SECONDS);
        range("max_receive_count", given.getMaxReceiveCount(), 0, Queues.MAX_RECEIVE_COUNT);
        range("receive_wait_seconds", given.getReceiveWaitSeconds(), 0, Queues.MAX_WAIT_SECONDS);
        range("delay_seconds", given.getDelaySeconds(), 0, Queues.MAX_DELAY_SECONDS);
        if (given.hasRetentionSeconds()) {
            range(
                    "retention_seconds",
                    given.getRetentionSeconds(),
                    Queues.MIN_RETENTION_SECONDS,
                    Queues.MAX_RETENTION_SECONDS);
        }
        if (given.hasMaxMessageBytes()) {
            range("max_message_bytes", given.getMaxMessageBytes(), MIN_MESSAGE_BYTES, Queues.MAX_MESSAGE_BYTES);
        }
        range("the length of encryption_key_id", given.getEncryptionKeyId().length(), 0, MAX_KEY_ID);
        DeadLetterSources sources = given.getDeadLetterSources();
        range(
                "the number of dead_letter_sources",
                sources.getQueueNamesCount(),
                0,
                sources.getRestricted() ? MAX_DEAD_LETTER_SOURCES : 0);
        for (String attribute : given.getSqsAttributesMap().keySet()) {
            if (!SQS_ATTRIBUTES.contains(attribute)) {
                throw invalid("sqs_attributes has the key " + attribute + "; the supported keys are "
                        + new TreeSet<>(SQS_ATTRIBUTES) + ".");
            }
        }
        if (!given.getPolicy().isEmpty()) {
            try {
                PolicyDocument.checkNew(PolicyType.RESOURCE, given.getPolicy());
            } catch (MillraceException e) {
                throw new MillraceException(ErrorCode.INVALID_ARGUMENT, Queues.INVALID_POLICY + e.getMessage(), e);
            }
        }
    }

    private static void checkStart(QueueSpec given, boolean standalone) {
        if (given.getStart() == QueueStart.UNRECOGNIZED) {
            throw invalid("This server does not know the starting position " + given.getStartValue() + "; upgrade it.");
        }
        if (standalone && given.getStart() != QueueStart.QUEUE_START_UNSPECIFIED) {
            throw invalid(
                    "Only a queue over a stream has a starting position. Name a stream, or leave the position out.");
        }
        boolean atTimestamp = given.getStart() == QueueStart.QUEUE_START_AT_TIMESTAMP;
        if (given.getStartMillis() < 0 || (given.getStartMillis() != 0 && !atTimestamp)) {
            throw invalid("start_millis is " + given.getStartMillis()
                    + "; it must not be before 1970, and needs the starting position AT_TIMESTAMP.");
        }
    }

    private static void range(String setting, int value, int min, int max) {
        if (value < min || value > max) {
            throw invalid("Invalid value " + Integer.toUnsignedString(value) + " for " + setting + "; use a value from "
                    + min + " to " + max + ".");
        }
    }

    private static void fixed(String setting, boolean isUnchanged) {
        if (!isUnchanged) {
            throw invalid("The setting " + setting + " is fixed when a queue is created. Create another queue.");
        }
    }

    private static MillraceException invalid(String message) {
        return new MillraceException(ErrorCode.INVALID_ARGUMENT, message);
    }
}
