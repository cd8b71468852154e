package io.millrace.node.queue.leader;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.collection.NumberedMap;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.QueueHolders;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamCapacity;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.queuestate.MemoryRows;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.internal.v1.TransferMessagesRequest;
import io.millrace.proto.internal.v1.TransferredMessage;
import io.millrace.proto.storage.v1.QueueEnvelope;
import io.millrace.testkit.JumpingEnvironment;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.pcollections.TreePMap;

/** A cluster of {@link GatedQueue}s, each in a replica group of its own, with its metadata and its time. */
final class GatedQueues {

    private final SimulatedEnvironment clock = new SimulatedEnvironment(1);

    final JumpingEnvironment environment = new JumpingEnvironment(clock);
    int restores;

    private final Run run;
    private final Map<String, GatedQueue> queues = new TreeMap<>();
    private final Map<String, QueueDefinition> outdated = new HashMap<>();
    private final Map<String, GatedQueue> copies = new TreeMap<>();
    private final Map<String, Set<Long>> diedIn = new HashMap<>();
    private int created;

    GatedQueues(Run run) {
        this.run = run;
    }

    static String body(StoredRecord record) {
        try {
            return QueueEnvelope.parseFrom(record.data().duplicate()).getBody().toStringUtf8();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(e);
        }
    }

    GatedQueue get(String name) {
        return queues.get(name);
    }

    /** Returns the definition that the leaders know. */
    Optional<QueueDefinition> known(String name) {
        return Optional.ofNullable(outdated.get(name))
                .or(() -> Optional.ofNullable(queues.get(name)).map(it -> it.definition));
    }

    void holdMetadataBack() {
        queues.forEach((name, queue) -> outdated.put(name, queue.definition));
    }

    boolean holdsMetadataBack() {
        return !outdated.isEmpty();
    }

    void publishMetadata() {
        outdated.clear();
    }

    /** Replaces any queue of that name. */
    void create(String name, QueueSpec spec) {
        int uid = ++created;
        StreamInfo stream = stream(uid, name, environment.clusterTime().millis(), StreamOptions.NONE);
        QueueDefinition definition =
                new QueueDefinition(name, uid, spec, true, stream, Optional.empty(), QueueHolders.Holds.NONE);
        Optional.ofNullable(queues.put(name, new GatedQueue(run, this, definition, new MemoryRows())))
                .ifPresent(GatedQueue::delete);
    }

    static StreamInfo stream(int uid, String name, long createdMillis, StreamOptions options) {
        NumberedMap.Edit<ShardInfo> shards = NumberedMap.<ShardInfo>empty().edit();
        shards.put(0, new ShardInfo(uid, new ShardId(0), HashKeyRange.ALL, new GroupId(uid), 0, List.of(), 0, -1));
        return new StreamInfo(
                uid,
                name,
                StreamStatus.ACTIVE,
                Duration.ofDays(1),
                createdMillis,
                1024,
                shards.apply(),
                TreePMap.empty(),
                1,
                TreePMap.empty(),
                TreePMap.empty(),
                StreamCapacity.in(StreamMode.PROVISIONED),
                options);
    }

    void update(String name, QueueSpec spec) {
        QueueDefinition old = get(name).definition;
        get(name).definition =
                new QueueDefinition(name, old.uid(), spec, true, old.stream(), Optional.empty(), old.holds());
    }

    void holdDeadLetters(String name) {
        QueueDefinition old = get(name).definition;
        QueueHolders.Holds holds = new QueueHolders.Holds(List.of(), Optional.of("dead-letters." + name));
        get(name).definition =
                new QueueDefinition(name, old.uid(), old.spec(), true, old.stream(), Optional.empty(), holds);
    }

    /** A queue must know the origin of the messages that it gets, unless they were its own dead letters. */
    void stored(TransferMessagesRequest request, QueueDefinition from, QueueDefinition to) {
        boolean knowsOrigin = CopyOrigins.stored(to.stream()).stream()
                .anyMatch(it -> it.getStreamUid() == from.stream().uid());
        for (TransferredMessage message : request.getMessagesList()) {
            String body = message.getEnvelope().getBody().toStringUtf8();
            if (!knowsOrigin && !diedIn.getOrDefault(body, Set.of()).contains(to.uid())) {
                run.violate(Violation.LEAKED, body + " is new in " + to.name() + ", which does not know its origin");
            }
        }
    }

    /** Notes where dead letters come from. */
    void leaving(TransferMessagesRequest request, QueueDefinition from) {
        request.getMessagesList().stream()
                .map(TransferredMessage::getEnvelope)
                .filter(it -> !it.getDeadLetterSource().isEmpty())
                .forEach(it -> diedIn.computeIfAbsent(it.getBody().toStringUtf8(), body -> new HashSet<>())
                        .add(from.uid()));
    }

    /** Begins a backup with one queue. */
    void backUp(String name) {
        copies.put(name, get(name).copy());
    }

    boolean isBackingUp() {
        return !copies.isEmpty();
    }

    /** Ends the backup with the other queues, and restores it. */
    void restore() {
        queues.forEach((name, queue) -> copies.computeIfAbsent(name, absent -> queue.copy()));
        Map<Long, Long> ends = new HashMap<>();
        copies.values().forEach(it -> ends.put(it.definition.ownShard().uid(), it.end()));
        copies.values().forEach(it -> it.restore(ends));
        queues.values().forEach(GatedQueue::delete);
        queues.putAll(copies);
        copies.clear();
        restores++;
    }

    /** Lets the leaders work for a while. An event may skip time meanwhile. */
    void pass(Duration time) {
        CompletableFuture<Boolean> passed = new CompletableFuture<>();
        clock.timers().after(time, () -> passed.complete(true));
        while (!passed.isDone()) {
            clock.step();
        }
    }

    /** Moves the time on while all servers stand still. */
    void skip(Duration time) {
        clock.skip(time);
    }

    /** Has each leader do its periodic work, and waits for about half of the time that a batch stays hidden. */
    void maintain() {
        for (GatedQueue queue : List.copyOf(queues.values())) {
            var unused = queue.leader().maintain();
        }
        pass(Duration.ofSeconds(8));
        queues.values().forEach(GatedQueue::applyLog);
    }
}
