package io.millrace.functions.stream;

import io.millrace.client.NewMessage;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.functions.call.FailureRecords;
import io.millrace.functions.call.KinesisEvents;
import io.millrace.functions.call.WorkerContext;
import io.millrace.functions.plan.Step;
import io.millrace.functions.plan.StepResult;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.api.v1.FailureDestination;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the records of one shard that are given up or too old to the function's failure destination. Thread-safe. */
final class FailureWriter {

    private static final Logger LOG = LoggerFactory.getLogger(FailureWriter.class);

    /** With its escapes and description, such a payload stays below 256 KiB, a common limit of queues. */
    private static final int MAX_MESSAGE_PAYLOAD = 180_000;

    private static final DateTimeFormatter DAY =
            DateTimeFormatter.ofPattern("yyyy/MM/dd").withZone(ZoneOffset.UTC);

    private final WorkerContext context;
    private final FailureOutputs outputs;
    private final String shardId;
    private final KinesisEvents events;
    private final FailureRecords records;

    FailureWriter(WorkerContext context, FailureOutputs outputs, String shardId, KinesisEvents events) {
        this.context = context;
        this.outputs = outputs;
        this.shardId = shardId;
        this.events = events;
        records = new FailureRecords(context.source(), shardId, events);
    }

    /** Writes the records of a step. If that fails, the step is deferred, and the shard waits. */
    StepResult write(Step step) {
        FailureDestination destination = context.spec().getOnFailure();
        try {
            context.copies().protectDestination(context.nowMillis());
        } catch (MillraceException e) {
            return StepResult.deferred(
                    "the source is encrypted, and the failure destination cannot be encrypted: " + e.getMessage());
        }
        try {
            switch (destination.getDestinationCase()) {
                case STREAM_NAME ->
                    documents(step, MAX_MESSAGE_PAYLOAD)
                            .forEach(document -> outputs.put(destination.getStreamName(), shardId, document));
                case QUEUE_NAME -> send(destination.getQueueName(), documents(step, MAX_MESSAGE_PAYLOAD));
                case BUCKET ->
                    context.buckets()
                            .apply(destination.getBucket())
                            .write(
                                    key(step),
                                    Content.of(
                                            documents(step, Integer.MAX_VALUE).get(0)),
                                    ObjectStore.Traits.NONE);
                case DESTINATION_NOT_SET ->
                    LOG.warn(
                            "Function {} has no failure destination and drops {} records of {} from offset {}: {}",
                            SafeText.of(context.name()),
                            step.records().size(),
                            shardId,
                            step.first().offset(),
                            step.kind() == Step.Kind.EXPIRE ? "they are too old" : "the last retry failed");
            }
            return StepResult.done(Optional.empty());
        } catch (MillraceException | ObjectStoreException e) {
            return StepResult.deferred("the failure destination does not accept the records: " + e.getMessage());
        }
    }

    private List<byte[]> documents(Step step, int maxPayload) {
        return records.documents(step, maxPayload, context.nowMillis());
    }

    private void send(String queue, List<byte[]> documents) {
        boolean ordered = outputs.isOrdered(queue);
        for (byte[] document : documents) {
            NewMessage message = NewMessage.of(document);
            outputs.send(
                    queue,
                    ordered
                            ? message.withGroupId(shardId)
                                    .withDeduplicationId(
                                            UUID.nameUUIDFromBytes(document).toString())
                            : message);
        }
    }

    /** A repetition replaces the object. Another batch with the same first record must not, because it may be late and shorter. */
    private String key(Step step) {
        long millis = step.records().isEmpty()
                ? step.window().orElseThrow().startMillis()
                : step.records().get(0).arrivalMillis();
        String name = step.records().isEmpty()
                ? "window-" + millis
                : step.records().get(0).id() + "-" + step.first().subSequence();
        return FailureObjects.prefix(context.function()) + shardId + "/"
                + DAY.format(Instant.ofEpochMilli(millis)) + "/" + name + "-"
                + events.invocation(step).id() + ".json";
    }
}
