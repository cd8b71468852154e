package io.millrace.kafka.net;

import io.millrace.common.batch.RecordBatch;
import io.millrace.common.metadata.Growth;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.protocol.Request;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.PartitionBatch;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * One connection's part in a {@link ProducerDrain}. It makes a client that may produce to a growing topic refresh its metadata, in the
 * way that the client's software needs. Used only on the connection's thread, except for {@link #refresh}.
 */
final class ClientRefresh {
    /** A client that names more topics is taken to know all. */
    private static final int MAX_TOPICS = 256;

    /** What a producer sends, apart from its login. One that has not written yet can be told from other clients only by this. */
    private static final Set<ApiKeys> OF_PRODUCERS = EnumSet.of(
            ApiKeys.METADATA,
            ApiKeys.PRODUCE,
            ApiKeys.INIT_PRODUCER_ID,
            ApiKeys.FIND_COORDINATOR,
            ApiKeys.ADD_PARTITIONS_TO_TXN,
            ApiKeys.ADD_OFFSETS_TO_TXN,
            ApiKeys.TXN_OFFSET_COMMIT,
            ApiKeys.END_TXN);

    /** A little more than the interval at which librdkafka tries a further broker while it has no connection. */
    static final Duration SECOND_CONNECTION = Duration.ofMillis(1300);

    /** The clients that were disconnected at the beginning of a growth are back within this time. */
    private static final Duration RECONNECTING = Duration.ofSeconds(2);

    /** Four of these, the attempts that Sarama makes, outlast {@link Growth#MAX_WAIT}. */
    static final Duration METADATA_PAUSE = Duration.ofSeconds(5);

    /** Some clients, such as kafka-python, repeat no write by default. Unless they are silent for this long, they keep their connection. */
    static final Duration IDLE = Duration.ofSeconds(1);

    /**
     * Long enough for a client to have read its last response, which kafka-python drops if the end of the connection follows at once. It is
     * no round number, because a write that crosses the end fails, and programs pause for round numbers.
     */
    static final Duration PAUSE = Duration.ofMillis(70);

    private static final Duration POLL = Duration.ofMillis(50);

    /** After a growth, only the first writes of a connection are examined, because that takes decompressing them. */
    private static final int EXAMINED_WRITES = 20;

    private enum Software {
        JAVA,
        LIBRDKAFKA,
        OTHER
    }

    private final Shared shared;
    private final ScheduledExecutorService thread;
    private final HangUp hangUp;

    /** The hash codes of names and IDs, which take little memory. A collision costs a reconnection. */
    private final Set<Integer> topics = new HashSet<>();

    private final List<GrowingTopic> awaitingClose = new ArrayList<>();
    private Software software = Software.OTHER;
    private long requests;
    private long writes;
    private long toldOfProcess = -1;
    private boolean idempotent;
    private boolean knowsAll;
    private boolean doesOtherWork;
    private boolean addsPartitions;
    private boolean closed;

    ClientRefresh(Shared shared, ScheduledExecutorService thread, HangUp hangUp) {
        this.shared = shared;
        this.thread = thread;
        this.hangUp = hangUp;
    }

    /** Ends the connection if its client may produce to the topic, which is then held until the client has noticed. Thread-safe. */
    void refresh(GrowingTopic topic) {
        topic.hold();
        thread.execute(() -> {
            if (software != Software.OTHER || idempotent || !mayProduceTo(topic)) {
                hangUpIf(mayProduceTo(topic), topic);
            } else {
                long before = requests;
                after(IDLE, () -> hangUpIf(requests == before, topic));
            }
        });
    }

    /** Takes over a hold of the topic. */
    private void hangUpIf(boolean needed, GrowingTopic topic) {
        if (needed && !closed) {
            awaitingClose.add(topic);
            hangUp.request();
        } else {
            topic.release(Duration.ZERO);
        }
    }

    /** The connection that has asked for the growth waits for its end, so the growth cannot wait for that connection. */
    private boolean mayProduceTo(GrowingTopic topic) {
        return !addsPartitions
                && (writes > 0 || !doesOtherWork)
                && (knowsAll
                        || topics.contains(topic.name().hashCode())
                        || topics.contains(topic.id().hashCode()));
    }

    /**
     * Returns the response to ApiVersions when it is due. An idle librdkafka refreshes after a lost connection only if it has another at
     * that moment. A slow handshake makes it open a second one. If it then has nothing to say, it loses the first again.
     */
    CompletableFuture<ApiMessage> greet(ApiMessage request, ApiMessage response) {
        String name = request instanceof ApiVersionsRequestData data ? data.clientSoftwareName() : "";
        if (name.contains("rdkafka") || name.startsWith("confluent-kafka")) {
            software = Software.LIBRDKAFKA;
        } else if (name.equals("apache-kafka-java")) {
            software = Software.JAVA;
        }
        List<GrowingTopic> young = software == Software.LIBRDKAFKA && requests == 0
                ? shared.drain.update().stream()
                        .filter(topic -> topic.isYoungerThan(RECONNECTING))
                        .toList()
                : List.of();
        if (young.isEmpty()) {
            return CompletableFuture.completedFuture(response);
        }
        young.forEach(GrowingTopic::hold);
        CompletableFuture<ApiMessage> later = new CompletableFuture<>();
        after(SECOND_CONNECTION, () -> later.complete(response));
        after(SECOND_CONNECTION.multipliedBy(2), () -> young.forEach(topic -> hangUpIf(requests == 0, topic)));
        return later;
    }

    /** Notes a request, and has it handled unless the future fails with {@link HangUp.Unanswered}. */
    CompletableFuture<? extends ApiMessage> handle(
            RequestContext context, Request request, Supplier<CompletableFuture<? extends ApiMessage>> handler) {
        requests++;
        doesOtherWork |= !OF_PRODUCERS.contains(request.key());
        addsPartitions = request.key() == ApiKeys.CREATE_PARTITIONS;
        if (request.data() instanceof ProduceRequestData produce) {
            if (writes++ == 0) {
                idempotent = hasProducerId(produce);
            }
            produce.topicData().forEach(topic -> note(topic.name(), topic.topicId()));
            return shared.drain.topics().isEmpty() ? handler.get() : write(context, produce, handler);
        }
        return request.data() instanceof MetadataRequestData metadata
                ? describe(request, metadata, handler)
                : handler.get();
    }

    private static boolean hasProducerId(ProduceRequestData request) {
        return request.topicData().stream()
                .flatMap(topic -> topic.partitionData().stream())
                .anyMatch(partition -> partition.records() instanceof MemoryRecords records
                        && RecordBatch.hasProducerId(records.buffer()));
    }

    private void note(@Nullable String name, Uuid id) {
        if (!knowsAll) {
            topics.add(name == null || name.isEmpty() ? id.hashCode() : name.hashCode());
            knowsAll = topics.size() > MAX_TOPICS;
        }
    }

    /** Other clients give a record up after a few quick attempts to find its leader, so their further attempts are slowed down. */
    private CompletableFuture<? extends ApiMessage> describe(
            Request request, MetadataRequestData metadata, Supplier<CompletableFuture<? extends ApiMessage>> handler) {
        boolean all = metadata.topics() == null
                || (request.version() == 0 && metadata.topics().isEmpty());
        if (all) {
            knowsAll = true;
        } else {
            metadata.topics().forEach(topic -> note(topic.name(), topic.topicId()));
        }
        GrowingTopic growing = shared.drain.topics().stream()
                .filter(topic -> software == Software.OTHER && topic.isUnderWay())
                .filter(topic -> all || metadata.topics().stream().anyMatch(it -> topic.is(it.name(), it.topicId())))
                .findFirst()
                .orElse(null);
        if (growing == null) {
            return handler.get();
        }
        if (toldOfProcess != growing.growth.process().id()) {
            toldOfProcess = growing.growth.process().id();
            return handler.get();
        }
        CompletableFuture<Void> due = new CompletableFuture<>();
        awaitEnd(growing, METADATA_PAUSE.dividedBy(POLL), due);
        return due.thenCompose(ignored -> handler.get().thenApply(ApiMessage.class::cast));
    }

    private void awaitEnd(GrowingTopic topic, long polls, CompletableFuture<Void> due) {
        if (polls > 0 && !closed && topic.isUnderWay()) {
            after(POLL, () -> awaitEnd(topic, polls - 1, due));
        } else {
            due.complete(null);
        }
    }

    /** A write that is cut off makes any client refresh. An error would too, but the writes behind it would overtake its retry. */
    private CompletableFuture<? extends ApiMessage> write(
            RequestContext context,
            ProduceRequestData request,
            Supplier<CompletableFuture<? extends ApiMessage>> handler) {
        List<GrowingTopic> late = shared.drain.topics().stream()
                .filter(topic -> writes <= EXAMINED_WRITES || topic.isUnderWay())
                .filter(topic -> hasOldBatch(context, request, topic))
                .toList();
        int producer = Objects.hash(context.caller().getSourceIp(), context.clientId());
        for (GrowingTopic topic : late) {
            if (!topic.isUnderWay()) {
                shared.warn(
                        CloseReason.GROWTH,
                        "The Kafka producer " + context.clientId() + " at "
                                + context.caller().getSourceIp() + " still chooses among " + topic.growth.from()
                                + " partitions of topic " + topic.name() + ", which has " + topic.growth.to()
                                + ". Those records can be read out of order. If this warning recurs, restart the producer.");
            }
            if (software == Software.LIBRDKAFKA && request.acks() != 0 && topic.cutsOff(producer)) {
                topic.hold();
                hangUpIf(true, topic);
                return CompletableFuture.failedFuture(new HangUp.Unanswered());
            }
        }
        CompletableFuture<? extends ApiMessage> response = handler.get();
        late.forEach(GrowingTopic::hold);
        var unused = response.whenComplete((message, failure) -> {
            // A throttled producer is silent although it has more to send.
            int throttle = message instanceof ProduceResponseData produced ? produced.throttleTimeMs() : 0;
            late.forEach(topic -> topic.release(Growth.QUIET.plusMillis(throttle)));
            if (software == Software.OTHER && !late.isEmpty()) {
                thread.execute(() -> hangUpInPause(late.get(0), producer));
            }
        });
        return response;
    }

    /** A client that is known to use the old count is worth a smaller margin than {@link #IDLE}. */
    private void hangUpInPause(GrowingTopic topic, int producer) {
        long before = requests;
        after(PAUSE, () -> {
            if (requests == before && !closed && topic.reminds(producer)) {
                topic.hold();
                hangUpIf(true, topic);
            }
        });
    }

    private static boolean hasOldBatch(RequestContext context, ProduceRequestData request, GrowingTopic topic) {
        Growth growth = topic.growth;
        return request.topicData().stream()
                .filter(data -> topic.is(data.name(), data.topicId()) && mayWrite(context, topic.name()))
                .flatMap(data -> data.partitionData().stream())
                .anyMatch(partition -> partition.records() instanceof MemoryRecords records
                        && OldCounts.explain(
                                records.buffer(),
                                partition.index(),
                                growth.stream().topic().placement().candidates(),
                                growth.from(),
                                growth.to()));
    }

    private static boolean mayWrite(RequestContext context, String topic) {
        return context.allows(
                PartitionServiceGrpc.getAppendBatchesMethod(),
                AppendBatchesRequest.newBuilder()
                        .addBatches(PartitionBatch.newBuilder().setStreamName(topic))
                        .build());
    }

    private void after(Duration delay, Runnable task) {
        var unused = thread.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    void close() {
        closed = true;
        shared.drain.remove(this);
        awaitingClose.forEach(topic -> topic.release(Growth.QUIET));
        awaitingClose.clear();
    }
}
