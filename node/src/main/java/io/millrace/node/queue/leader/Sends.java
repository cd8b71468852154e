package io.millrace.node.queue.leader;

import static io.millrace.node.queue.leader.QueueDefinition.utf8;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.queue.Queues;
import io.millrace.common.record.BlockCodec;
import io.millrace.common.record.BlockEncoder;
import io.millrace.node.queuestate.StepResult;
import io.millrace.proto.api.v1.EntryError;
import io.millrace.proto.api.v1.NewMessage;
import io.millrace.proto.api.v1.SendMessagesResponse;
import io.millrace.proto.api.v1.SendResult;
import io.millrace.proto.internal.v1.TransferMessagesRequest;
import io.millrace.proto.internal.v1.TransferMessagesResponse;
import io.millrace.proto.internal.v1.TransferredMessage;
import io.millrace.proto.storage.v1.Arrival;
import io.millrace.proto.storage.v1.QueueEnvelope;
import io.millrace.proto.storage.v1.QueueStep;
import io.millrace.proto.storage.v1.SendStep;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stores messages in a standalone queue. The messages of one call are one block and one step. Thread-safe. */
final class Sends {

    private static final Logger LOG = LoggerFactory.getLogger(Sends.class);

    private static final int MAX_BATCH_BYTES = 4 << 20;
    private static final int MAX_ID_LENGTH = 128;
    private static final int MAX_TRACE_HEADER_LENGTH = 4096;
    private static final Duration DEDUPLICATION = Duration.ofMinutes(5);

    private static final byte[] PARTITION_KEY = {'q'};

    private final QueueHost host;
    private final Steps steps;
    private final Hashes hashes;

    /** The last request to encrypt this queue. Guarded by this. */
    private CompletableFuture<?> encrypting = CompletableFuture.completedFuture(null);

    Sends(QueueHost host, Steps steps, Hashes hashes) {
        this.host = host;
        this.steps = steps;
        this.hashes = hashes;
    }

    CompletableFuture<SendMessagesResponse> send(List<NewMessage> messages, String sender) {
        QueueDefinition queue = standalone();
        Requests.checkRange("The number of messages", messages.size(), 1, Queues.MAX_SEND_BATCH);
        List<Optional<String>> errors =
                messages.stream().map(message -> error(queue, message)).toList();
        Batch batch = new Batch(queue, DEDUPLICATION);
        long bytes = 0;
        for (int i = 0; i < messages.size(); i++) {
            if (errors.get(i).isEmpty()) {
                bytes += size(messages.get(i));
                Requests.checkRange("The size of the batch in bytes", bytes, 0, MAX_BATCH_BYTES);
                add(batch, messages.get(i), sender);
            }
        }
        return batch.commit()
                .thenApply(sent -> response(queue, errors, sent.entries().iterator()));
    }

    /**
     * Messages are stored only once the Denies on their queue cover this one. Those that return name their destination as their origin,
     * and have no protection, so no other queue of that name may take them.
     */
    CompletableFuture<TransferMessagesResponse> accept(TransferMessagesRequest request) {
        QueueDefinition queue = standalone();
        boolean returns =
                request.getOrigin().getStreamName().equals(queue.stream().name());
        if (returns && request.getOrigin().getStreamUid() != queue.stream().uid()) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE, "Queue " + queue.name() + " was deleted and created again. Try again.");
        }
        return request.hasOrigin() && !returns
                ? host.remember(request.getOrigin()).thenCompose(done -> storeEncrypted(request))
                : storeEncrypted(request);
    }

    /** Messages from an encrypted queue are stored only once this queue is encrypted too. */
    private CompletableFuture<TransferMessagesResponse> storeEncrypted(TransferMessagesRequest request) {
        QueueDefinition queue = standalone();
        if (request.getEncryptionKeyId().isEmpty() || queue.stream().options().isEncrypted()) {
            return store(queue, request);
        }
        return encrypt(request.getEncryptionKeyId()).thenCompose(done -> {
            if (!host.definition().stream().options().isEncrypted()) {
                throw new MillraceException(
                        ErrorCode.UNAVAILABLE, "Queue " + queue.name() + " is not encrypted yet. Try again.");
            }
            return store(host.definition(), request);
        });
    }

    private synchronized CompletableFuture<?> encrypt(String masterKeyId) {
        if (encrypting.isDone()) {
            LOG.info(
                    "Queue {} gets messages from an encrypted queue, so it starts to encrypt with the master key {}",
                    host.definition().name(),
                    masterKeyId);
            encrypting = host.encrypt(masterKeyId);
        }
        return encrypting;
    }

    private CompletableFuture<TransferMessagesResponse> store(QueueDefinition queue, TransferMessagesRequest request) {
        Batch batch = new Batch(queue, Queues.MOVE_DEDUPLICATION);
        for (TransferredMessage message : request.getMessagesList()) {
            ByteBuffer origin = ByteBuffer.allocate(3 * Long.BYTES)
                    .putLong(request.getSourceUid())
                    .putLong(message.getSequence())
                    .putLong(message.getArrivalMillis())
                    .flip();
            batch.add(
                    message.getEnvelope(),
                    Arrival.newBuilder()
                            .setDeduplication(queue.hash('m', origin))
                            .setReceiveCount(message.getReceiveCount()));
        }
        return batch.commit()
                .thenApply(sent -> TransferMessagesResponse.newBuilder()
                        .setShardUid(queue.ownShard().uid())
                        .addAllOffsets(sent.entries().stream()
                                .map(StepResult.Sent.Entry::offset)
                                .toList())
                        .build());
    }

    private QueueDefinition standalone() {
        QueueDefinition queue = host.definition();
        if (!queue.standalone()) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "Queue " + queue.name() + " delivers the records of stream "
                            + queue.stream().name() + ". Put records into that stream instead.");
        }
        return queue;
    }

    private static void add(Batch batch, NewMessage message, String sender) {
        QueueDefinition queue = batch.queue;
        QueueEnvelope.Builder envelope = QueueEnvelope.newBuilder()
                .setBody(message.getBody())
                .setGroupId(message.getGroupId())
                .setSenderId(sender)
                .setTraceHeader(message.getTraceHeader());
        message.getAttributesMap()
                .forEach((name, attribute) -> envelope.addAttributesBuilder()
                        .setName(name)
                        .setDataType(attribute.getDataType())
                        .setValue(attribute.getValue()));
        int delay = message.getDelaySeconds() > 0 || (message.hasDelaySeconds() && !queue.isFifo())
                ? message.getDelaySeconds()
                : queue.spec().getDelaySeconds();
        Arrival.Builder arrival = Arrival.newBuilder().setDelayMillis(delay * 1000);
        if (queue.isFifo()) {
            String id = message.getDeduplicationId().isEmpty()
                    ? HexFormat.of()
                            .formatHex(MessageDigests.sha256()
                                    .digest(message.getBody().toByteArray()))
                    : message.getDeduplicationId();
            envelope.setDeduplicationId(id);
        }
        batch.add(envelope.build(), arrival);
    }

    private static Optional<String> error(QueueDefinition queue, NewMessage message) {
        long delay = Integer.toUnsignedLong(message.getDelaySeconds());
        if (message.getBody().isEmpty()) {
            return Optional.of("The message body is empty. It must have at least one byte.");
        } else if (size(message) > queue.spec().getMaxMessageBytes()) {
            return Optional.of(
                    "The message has " + size(message) + " bytes, including its attributes. The limit of queue "
                            + queue.name() + " is " + queue.spec().getMaxMessageBytes() + " bytes.");
        } else if (message.getAttributesCount() > Queues.MAX_ATTRIBUTES) {
            return Optional.of("The message has " + message.getAttributesCount() + " attributes. The limit is "
                    + Queues.MAX_ATTRIBUTES + ".");
        } else if (delay > Queues.MAX_DELAY_SECONDS) {
            return Optional.of("The delay is " + delay + " seconds. The limit is " + Queues.MAX_DELAY_SECONDS + ".");
        } else if (Math.max(
                        message.getGroupId().length(),
                        message.getDeduplicationId().length())
                > MAX_ID_LENGTH) {
            return Optional.of("A group ID or deduplication ID can have at most " + MAX_ID_LENGTH + " characters.");
        } else if (message.getTraceHeader().length() > MAX_TRACE_HEADER_LENGTH) {
            return Optional.of("The trace header can have at most " + MAX_TRACE_HEADER_LENGTH + " characters.");
        }
        return attributeError(message).or(() -> orderError(queue, message));
    }

    private static Optional<String> attributeError(NewMessage message) {
        return message.getAttributesMap().entrySet().stream()
                .filter(attribute -> attribute.getKey().isEmpty() || !isValid(attribute.getValue()))
                .findFirst()
                .map(attribute -> "The attribute " + Requests.quoted(attribute.getKey())
                        + " is invalid. It needs a name and"
                        + " the type String, Number or Binary, and its value must be UTF-8 unless it is Binary.");
    }

    private static boolean isValid(io.millrace.proto.api.v1.MessageAttribute attribute) {
        String type = attribute.getDataType().split("\\.", 2)[0];
        return type.equals("Binary")
                || ((type.equals("String") || type.equals("Number"))
                        && attribute.getValue().isValidUtf8());
    }

    private static Optional<String> orderError(QueueDefinition queue, NewMessage message) {
        if (!queue.isFifo()) {
            return message.getDeduplicationId().isEmpty()
                    ? Optional.empty()
                    : Optional.of(
                            "Queue " + queue.name() + " is not ordered, so it does not accept a deduplication ID.");
        } else if (message.getGroupId().isEmpty()) {
            return Optional.of("Queue " + queue.name() + " is ordered, so each message needs a group ID.");
        } else if (message.getDelaySeconds() > 0) {
            return Optional.of("Queue " + queue.name()
                    + " is ordered, so a message cannot have its own delay. Set the delay" + " of the queue instead.");
        } else if (message.getDeduplicationId().isEmpty() && !queue.spec().getContentBasedDeduplication()) {
            return Optional.of(
                    "Queue " + queue.name() + " is ordered, so each message needs a deduplication ID unless the"
                            + " queue has content-based deduplication.");
        }
        return Optional.empty();
    }

    private static long size(NewMessage message) {
        long size = message.getBody().size();
        for (var attribute : message.getAttributesMap().entrySet()) {
            size += ByteString.copyFromUtf8(attribute.getKey()).size()
                    + attribute.getValue().getDataTypeBytes().size()
                    + attribute.getValue().getValue().size();
        }
        return size;
    }

    private static SendMessagesResponse response(
            QueueDefinition queue, List<Optional<String>> errors, Iterator<StepResult.Sent.Entry> entries) {
        SendMessagesResponse.Builder response = SendMessagesResponse.newBuilder();
        long shardUid = queue.ownShard().uid();
        for (Optional<String> error : errors) {
            SendResult.Builder result = response.addResultsBuilder();
            if (error.isPresent()) {
                result.setError(EntryError.newBuilder()
                        .setCode(ErrorCode.INVALID_ARGUMENT.name())
                        .setMessage(error.get()));
            } else {
                StepResult.Sent.Entry entry = entries.next();
                result.setMessageId(MessageIds.of(shardUid, entry.offset(), entry.arrivalMillis()))
                        .setSequenceNumber(MessageIds.sequenceNumber(entry.sequence()))
                        .setDuplicate(entry.duplicate());
            }
        }
        return response.build();
    }

    /** The block and the step of one call. */
    private final class Batch {

        private final QueueDefinition queue;
        private final SendStep.Builder step;
        private final List<QueueEnvelope> envelopes = new ArrayList<>();
        private final List<byte[]> records = new ArrayList<>();

        Batch(QueueDefinition queue, Duration deduplication) {
            this.queue = queue;
            step = SendStep.newBuilder().setDeduplicationMillis(deduplication.toMillis());
        }

        void add(QueueEnvelope envelope, Arrival.Builder arrival) {
            records.add(envelope.toByteArray());
            envelopes.add(envelope);
            step.addMessages(arrival.setSize(envelope.getSerializedSize()));
        }

        CompletableFuture<StepResult.Sent> commit() {
            if (records.isEmpty()) {
                return CompletableFuture.completedFuture(new StepResult.Sent(List.of()));
            }
            BlockEncoder block = new BlockEncoder(
                    records.stream().mapToInt(record -> record.length + 8).sum() + 32);
            records.forEach(record -> block.add(PARTITION_KEY, null, record));
            ByteBuffer encoded = block.view(0, BlockCodec.NONE);
            return hashes.propose(hasher -> {
                for (int i = 0; i < envelopes.size(); i++) {
                    hash(hasher, envelopes.get(i), step.getMessagesBuilder(i));
                }
                return steps.commit(QueueStep.newBuilder().setSend(step), encoded, StepResult.Sent.class);
            });
        }

        /** A message that moves here is deduplicated by its origin instead of its ID. */
        private void hash(Hashes.Hasher hasher, QueueEnvelope envelope, Arrival.Builder arrival) {
            hasher.setGroup(arrival, utf8(envelope.getGroupId()));
            if (queue.isFifo() && arrival.getDeduplication().isEmpty()) {
                String scope = queue.spec().getDeduplicatePerGroup() ? envelope.getGroupId() : "";
                hasher.setDeduplication(arrival, utf8(scope), utf8(envelope.getDeduplicationId()));
                step.setKeyedIds(hasher.isKeyed());
            }
        }
    }
}
