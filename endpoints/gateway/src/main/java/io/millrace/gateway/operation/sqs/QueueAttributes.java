package io.millrace.gateway.operation.sqs;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.NullNode;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.error.QuotedText;
import io.millrace.common.queue.Queues;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.SqsError;
import io.millrace.gateway.operation.resource.ForeignArns;
import io.millrace.proto.api.v1.DeadLetterSources;
import io.millrace.proto.api.v1.Queue;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.QueueStats;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** Translates between the attributes of an SQS queue and the settings of a standalone queue. Pure. */
final class QueueAttributes {

    static final String ALL = "All";
    static final String FIFO = "FifoQueue";
    static final List<String> COUNTS = List.of(
            "ApproximateNumberOfMessages",
            "ApproximateNumberOfMessagesNotVisible",
            "ApproximateNumberOfMessagesDelayed");

    /** The key that stands for SqsManagedSseEnabled. */
    private static final String MANAGED_KEY = MasterKeys.DEFAULT_KEY_ID;

    private static final String SSE = "SqsManagedSseEnabled";
    private static final String KEY = "KmsMasterKeyId";
    private static final String KEY_REUSE = "KmsDataKeyReusePeriodSeconds";
    private static final String DEFAULT_KEY_REUSE = "300";
    private static final String THROUGHPUT = "FifoThroughputLimit";
    private static final String SCOPE = "DeduplicationScope";
    private static final String BY_CONTENT = "ContentBasedDeduplication";
    private static final String REDRIVE = "RedrivePolicy";
    private static final String REDRIVE_ALLOW = "RedriveAllowPolicy";
    private static final String POLICY = "Policy";
    private static final Set<String> SOMETIMES_ABSENT =
            Set.of(FIFO, KEY, KEY_REUSE, THROUGHPUT, SCOPE, BY_CONTENT, REDRIVE, REDRIVE_ALLOW, POLICY);
    private static final int MAX_SOURCE_QUEUES = 10;
    private static final ObjectMapper JSON = new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    private QueueAttributes() {}

    /**
     * Returns the settings that attributes change.
     *
     * @param present the queue's settings; for a new queue, only whether it is ordered
     */
    static QueueSpec.Builder read(Map<String, String> attributes, QueueSpec present, RequestContext context) {
        QueueSpec.Builder spec = QueueSpec.newBuilder();
        attributes.forEach((name, value) -> {
            switch (name) {
                case "VisibilityTimeout" ->
                    spec.setVisibilityTimeoutSeconds(number(name, value, 0, Queues.MAX_VISIBILITY_SECONDS));
                case "DelaySeconds" -> spec.setDelaySeconds(number(name, value, 0, Queues.MAX_DELAY_SECONDS));
                case "MaximumMessageSize" ->
                    spec.setMaxMessageBytes(number(name, value, 1024, Queues.MAX_MESSAGE_BYTES));
                case "MessageRetentionPeriod" -> spec.setRetentionSeconds(number(name, value, 60, 1_209_600));
                case "ReceiveMessageWaitTimeSeconds" ->
                    spec.setReceiveWaitSeconds(number(name, value, 0, Queues.MAX_WAIT_SECONDS));
                case KEY_REUSE ->
                    spec.putSqsAttributes(
                            name, value.isEmpty() ? "" : Integer.toString(number(name, value, 60, 86_400)));
                case POLICY -> spec.setPolicy(value);
                case REDRIVE -> readRedrive(value, spec, context);
                case REDRIVE_ALLOW -> readRedriveAllow(value, spec, context);
                case KEY, SSE -> readEncryption(attributes, present, spec);
                case FIFO, BY_CONTENT, SCOPE, THROUGHPUT -> readFifo(name, value, present.getOrdered(), spec);
                default -> throw unknown(name);
            }
        });
        QueueSpec result = present.toBuilder().mergeFrom(spec.build()).build();
        if (result.getSqsAttributesOrDefault(THROUGHPUT, "").equals("perMessageGroupId")
                && !result.getDeduplicatePerGroup()) {
            throw invalid(THROUGHPUT, "perMessageGroupId requires the DeduplicationScope messageGroup.");
        }
        return spec;
    }

    private static void readFifo(String name, String value, boolean isFifo, QueueSpec.Builder spec) {
        if (name.equals(FIFO)) {
            if (flag(name, value) != isFifo) {
                throw isFifo ? invalid(name, "Modifying queue type is not supported.") : unknown(name);
            }
        } else if (!isFifo) {
            throw name.equals(BY_CONTENT)
                    ? unknown(name)
                    : SqsError.INVALID_ATTRIBUTE_NAME.exception(
                            "You can specify the " + name + " only when FifoQueue is set to true.");
        } else if (name.equals(BY_CONTENT)) {
            spec.setContentBasedDeduplication(flag(name, value));
        } else if (name.equals(SCOPE)) {
            spec.setDeduplicatePerGroup(
                    oneOf(name, value, List.of("queue", "messageGroup")).equals("messageGroup"));
        } else {
            spec.putSqsAttributes(name, oneOf(name, value, List.of("perQueue", "perMessageGroupId")));
        }
    }

    /** Switching one kind of encryption off leaves the other kind on. */
    private static void readEncryption(Map<String, String> attributes, QueueSpec present, QueueSpec.Builder spec) {
        String key = attributes.getOrDefault(KEY, "");
        String sse = attributes.getOrDefault(SSE, "");
        boolean managed = !sse.isEmpty() && flag(SSE, sse);
        if (managed && !key.isEmpty()) {
            throw invalid(SSE, "You can use one type of server-side encryption (SSE) at one time.");
        }
        if (managed || !key.isEmpty()) {
            spec.setEncryptionKeyId(managed ? MANAGED_KEY : key);
        } else if (attributes.containsKey(present.getEncryptionKeyId().equals(MANAGED_KEY) ? SSE : KEY)) {
            spec.setEncryptionKeyId("");
        }
    }

    private static void readRedrive(String value, QueueSpec.Builder spec, RequestContext context) {
        JsonNode policy = object(REDRIVE, value, List.of("deadLetterTargetArn", "maxReceiveCount"));
        if (policy.isEmpty()) {
            spec.setDeadLetterQueue("").setMaxReceiveCount(0);
            return;
        }
        String count = required(REDRIVE, value, policy, "maxReceiveCount");
        if (!count.matches("[1-9]\\d{0,2}|1000")) {
            throw SqsError.invalid(
                    REDRIVE,
                    value,
                    "Invalid value for maxReceiveCount: " + QuotedText.shortened(count, 100)
                            + ", valid values are from 1 to 1000 both inclusive.");
        }
        spec.setMaxReceiveCount(Integer.parseInt(count))
                .setDeadLetterQueue(
                        queueName(REDRIVE, value, required(REDRIVE, value, policy, "deadLetterTargetArn"), context));
    }

    private static void readRedriveAllow(String value, QueueSpec.Builder spec, RequestContext context) {
        JsonNode policy = object(REDRIVE_ALLOW, value, List.of("redrivePermission", "sourceQueueArns"));
        String permission = policy.isEmpty() ? "" : required(REDRIVE_ALLOW, value, policy, "redrivePermission");
        if (!policy.isEmpty() && !List.of("allowAll", "denyAll", "byQueue").contains(permission)) {
            throw SqsError.invalid(REDRIVE_ALLOW, value, "redrivePermission must be allowAll, denyAll or byQueue.");
        }
        JsonNode arns = policy.path("sourceQueueArns");
        boolean isListed = arns.isArray() && !arns.isEmpty() && arns.size() <= MAX_SOURCE_QUEUES;
        if (permission.equals("byQueue") ? !isListed : !arns.isEmpty() || arns.isTextual()) {
            throw SqsError.invalid(
                    REDRIVE_ALLOW, value, "sourceQueueArns must list 1 to 10 queues with byQueue, and none otherwise.");
        }
        DeadLetterSources.Builder sources =
                DeadLetterSources.newBuilder().setRestricted(!policy.isEmpty() && !permission.equals("allowAll"));
        arns.forEach(arn -> sources.addQueueNames(queueName(REDRIVE_ALLOW, value, arn.asText(), context)));
        spec.setDeadLetterSources(sources).putSqsAttributes(REDRIVE_ALLOW, policy.isEmpty() ? "" : policy.toString());
    }

    private static JsonNode object(String name, String value, List<String> members) {
        JsonNode object;
        try {
            object = JSON.readTree(value.isEmpty() ? "{}" : value);
        } catch (JsonProcessingException e) {
            object = NullNode.instance;
        }
        if (!object.isObject()) {
            throw SqsError.invalid(name, value, "The policy is not a valid JSON map.");
        }
        if (!object.properties().stream().allMatch(member -> members.contains(member.getKey()))) {
            throw SqsError.invalid(name, value, "Only following attributes are supported: " + members + ".");
        }
        return object;
    }

    private static String required(String name, String value, JsonNode policy, String member) {
        if (!policy.hasNonNull(member)) {
            throw SqsError.invalid(name, value, "The policy does not contain mandatory attribute: " + member + ".");
        }
        return policy.get(member).asText();
    }

    private static String queueName(String name, String value, String arn, RequestContext context) {
        return SqsQueues.nameInArn(context, arn)
                .orElseThrow(() -> SqsError.invalid(
                        name,
                        value,
                        "The ARNs of this cluster's queues have the form " + SqsQueues.arn(context, "NAME") + "."
                                + ForeignArns.regionHint(arn, context)));
    }

    private static int number(String name, String value, int min, int max) {
        int number = value.matches("\\d{1,9}") ? Integer.parseInt(value) : -1;
        if (number < min || number > max) {
            throw invalid(
                    name,
                    "'" + QuotedText.shortened(value, 100) + "' is not an integer from " + min + " to " + max + ".");
        }
        return number;
    }

    static boolean flag(String name, String value) {
        return oneOf(name, value.toLowerCase(Locale.ROOT), List.of("true", "false"))
                .equals("true");
    }

    private static String oneOf(String name, String value, List<String> allowed) {
        if (!allowed.contains(value)) {
            throw invalid(name, "'" + QuotedText.shortened(value, 100) + "' is not one of " + allowed + ".");
        }
        return value;
    }

    static AwsException invalid(String name, String reason) {
        return SqsError.INVALID_ATTRIBUTE_VALUE.exception(
                "Invalid value for the parameter " + name + ". Reason: " + reason);
    }

    private static AwsException unknown(String name) {
        return SqsError.INVALID_ATTRIBUTE_NAME.exception("Unknown Attribute " + QuotedText.shortened(name, 100) + ".");
    }

    /** Returns all attributes that a queue has. */
    static Map<String, String> write(Queue queue, QueueStats stats, RequestContext context) {
        QueueSpec spec = queue.getSpec();
        Map<String, Object> attributes = new LinkedHashMap<>();
        attributes.put("QueueArn", SqsQueues.arn(context, queue.getName()));
        attributes.put(COUNTS.get(0), stats.getAvailable());
        attributes.put(COUNTS.get(1), stats.getInFlight());
        attributes.put(COUNTS.get(2), stats.getDelayed());
        attributes.put("CreatedTimestamp", queue.getCreatedMillis() / 1000);
        attributes.put("LastModifiedTimestamp", queue.getUpdatedMillis() / 1000);
        attributes.put("VisibilityTimeout", spec.getVisibilityTimeoutSeconds());
        attributes.put("MaximumMessageSize", spec.getMaxMessageBytes());
        attributes.put("MessageRetentionPeriod", spec.getRetentionSeconds());
        attributes.put("DelaySeconds", spec.getDelaySeconds());
        attributes.put("ReceiveMessageWaitTimeSeconds", spec.getReceiveWaitSeconds());
        attributes.put(POLICY, spec.getPolicy());
        if (!spec.getDeadLetterQueue().isEmpty()) {
            attributes.put(
                    REDRIVE,
                    JSON.createObjectNode()
                            .put("deadLetterTargetArn", SqsQueues.arn(context, spec.getDeadLetterQueue()))
                            .put("maxReceiveCount", spec.getMaxReceiveCount()));
        }
        boolean managed = spec.getEncryptionKeyId().equals(MANAGED_KEY);
        attributes.put(SSE, managed);
        if (!managed && !spec.getEncryptionKeyId().isEmpty()) {
            attributes.put(KEY, spec.getEncryptionKeyId());
            attributes.put(KEY_REUSE, DEFAULT_KEY_REUSE);
        }
        if (spec.getOrdered()) {
            attributes.put(FIFO, true);
            attributes.put(BY_CONTENT, spec.getContentBasedDeduplication());
            attributes.put(SCOPE, spec.getDeduplicatePerGroup() ? "messageGroup" : "queue");
            attributes.put(THROUGHPUT, "perQueue");
        }
        attributes.putAll(spec.getSqsAttributesMap());
        if (!attributes.containsKey(KEY)) {
            attributes.remove(KEY_REUSE, DEFAULT_KEY_REUSE);
        }
        Map<String, String> texts = new LinkedHashMap<>();
        attributes.forEach((name, value) -> texts.put(name, value.toString()));
        texts.values().removeIf(String::isEmpty);
        return texts;
    }

    /** Returns the attributes that a request asks for. */
    static Map<String, String> select(Map<String, String> attributes, List<String> names) {
        for (String name : names) {
            if (!name.equals(ALL) && !attributes.containsKey(name) && !SOMETIMES_ABSENT.contains(name)) {
                throw unknown(name);
            }
        }
        Map<String, String> selected = new LinkedHashMap<>(attributes);
        selected.keySet().removeIf(name -> !names.contains(ALL) && !names.contains(name));
        return selected;
    }

    /** Returns the first of some attributes that would change a queue. */
    static Optional<String> firstDifference(Queue queue, Map<String, String> attributes, RequestContext context) {
        Queue.Builder changed = queue.toBuilder()
                .mergeSpec(read(attributes, queue.getSpec(), context).build());
        Map<String, String> before = write(queue, QueueStats.getDefaultInstance(), context);
        Map<String, String> after = write(changed.build(), QueueStats.getDefaultInstance(), context);
        return attributes.keySet().stream()
                .filter(name -> !Objects.equals(before.get(name), after.get(name)))
                .findFirst();
    }
}
