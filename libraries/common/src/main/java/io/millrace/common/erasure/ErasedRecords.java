package io.millrace.common.erasure;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeader;
import io.millrace.common.record.KplAggregate;
import io.millrace.common.record.StoredRecord;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.storage.v1.QueueEnvelope;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Judges the records of one stream by some of its erasures. A key matches a record's Kafka key, the partition key that other readers
 * see, or a key in a KPL aggregate. Not thread-safe.
 */
public final class ErasedRecords {
    /** The header in which the dead letter of a share group names the topic of its record. */
    public static final String DEAD_LETTER_TOPIC = "__dlq.errors.topic";

    private static final ByteBuffer TOPIC_HEADER = StandardCharsets.UTF_8.encode(DEAD_LETTER_TOPIC);

    /** Bounds the envelopes within envelopes, which any producer can write. */
    private static final int MAX_DEPTH = 16;

    private final Collection<Erasure> erasures;
    private final Function<ByteBuffer, List<Erasure>> byKey;
    private final Envelopes envelopes;
    private final boolean hasCopies;
    private final boolean isQueue;

    private ErasedRecords(
            Collection<Erasure> erasures, Function<ByteBuffer, List<Erasure>> byKey, Envelopes envelopes) {
        this.erasures = erasures;
        this.byKey = byKey;
        this.envelopes = envelopes;
        hasCopies = erasures.stream().anyMatch(erasure -> erasure.getCopiedFromCount() > 0);
        isQueue = erasures.stream().anyMatch(Erasure::getQueue);
    }

    /** Compares keys by the hashes that the erasures have. The time for a record does not grow with the number of erasures. */
    public static ErasedRecords of(Collection<Erasure> erasures, Envelopes envelopes) {
        Map<ByteString, KeyHashes> salts = new HashMap<>();
        Map<ByteString, List<Erasure>> byHash = new HashMap<>();
        for (Erasure erasure : erasures) {
            salts.computeIfAbsent(erasure.getSalt(), KeyHashes::new);
            KeyHashes.in(erasure)
                    .forEach(hash -> byHash.computeIfAbsent(hash, first -> new ArrayList<>(1))
                            .add(erasure));
        }
        return new ErasedRecords(
                erasures,
                key -> salts.values().stream()
                        .flatMap(hashes -> byHash.getOrDefault(hashes.of(key), List.of()).stream())
                        .toList(),
                envelopes);
    }

    /** Compares keys with those that some erasures share and that are still known, which is faster. */
    public static ErasedRecords of(List<Erasure> erasures, List<ByteString> keys, Envelopes envelopes) {
        Set<ByteBuffer> known =
                keys.stream().map(ByteString::asReadOnlyByteBuffer).collect(Collectors.toSet());
        return new ErasedRecords(erasures, key -> known.contains(key) ? erasures : List.of(), envelopes);
    }

    /** Judges the record at an offset of a shard. */
    public Verdict judge(int shardNumber, long offset, StoredRecord record) {
        return new Judge(erasure -> offset < ErasureBounds.end(erasure, shardNumber), 0).own(record);
    }

    /** Judges a record as if every erasure covered its offset. */
    public Verdict judge(StoredRecord record) {
        return new Judge(erasure -> true, 0).own(record);
    }

    private final class Judge implements Envelopes.Contents {
        private final Predicate<Erasure> covers;
        private final int depth;

        Judge(Predicate<Erasure> covers, int depth) {
            this.covers = covers;
            this.depth = depth;
        }

        Verdict own(StoredRecord record) {
            if (isQueue) {
                return message(record);
            }
            return orContents(byKeys(record, erasure -> erasure.getCopiedFromCount() == 0), record);
        }

        @Override
        public Verdict judge(String stream, StoredRecord record) {
            return orContents(
                    byKeys(record, erasure -> erasure.getCopiedFromList().contains(stream)), record);
        }

        @Override
        public Verdict judgeUnknown(String stream) {
            return mixed(erasures.stream()
                    .filter(covers.and(erasure -> erasure.getCopiedFromList().contains(stream)))
                    .toList());
        }

        private Verdict orContents(Verdict byKeys, StoredRecord record) {
            if (!hasCopies || !byKeys.equals(Verdict.KEEP)) {
                return byKeys;
            }
            Verdict letter = deadLetter(record);
            return letter.equals(Verdict.KEEP) && depth < MAX_DEPTH
                    ? envelopes.open(record, new Judge(covers, depth + 1))
                    : letter;
        }

        /** A dead letter of a dead letter has the headers of both. */
        private Verdict deadLetter(StoredRecord record) {
            BatchRecord original = record.original();
            if (original == null) {
                return Verdict.KEEP;
            }
            List<String> topics = new ArrayList<>();
            for (RecordHeader header : original.headers()) {
                ByteBuffer value = header.value();
                if (value != null && header.name().equals(TOPIC_HEADER)) {
                    topics.add(StandardCharsets.UTF_8.decode(value.duplicate()).toString());
                }
            }
            return byKeys(record, erasure -> topics.stream().anyMatch(erasure.getCopiedFromList()::contains));
        }

        private Verdict message(StoredRecord record) {
            try {
                QueueEnvelope message = QueueEnvelope.parseFrom(record.data().duplicate());
                Verdict verdict = envelopes.open(
                        new StoredRecord(
                                record.index(),
                                record.keyUtf8(),
                                null,
                                message.getBody().asReadOnlyByteBuffer()),
                        this);
                return verdict instanceof Verdict.Edit(ByteBuffer body)
                        ? new Verdict.Edit(ByteBuffer.wrap(message.toBuilder()
                                .setBody(ByteString.copyFrom(body.duplicate()))
                                .build()
                                .toByteArray()))
                        : verdict;
            } catch (InvalidProtocolBufferException noMessage) {
                return Verdict.KEEP;
            }
        }

        private Verdict byKeys(StoredRecord record, Predicate<Erasure> concerns) {
            Function<ByteBuffer, Stream<Erasure>> matching =
                    key -> byKey.apply(key).stream().filter(concerns).filter(covers);
            List<ByteBuffer> inner = KplAggregate.listedKeys(record.data());
            List<Erasure> found = new ArrayList<>(byKey.apply(record.keyUtf8()));
            ByteBuffer key = record.key();
            if (key != null && !key.equals(record.keyUtf8())) {
                found.addAll(byKey.apply(key));
            }
            inner.forEach(listed -> found.addAll(byKey.apply(listed)));
            found.removeIf(erasure -> !concerns.test(erasure) || !covers.test(erasure));
            return found.isEmpty()
                            || inner.stream()
                                    .anyMatch(listed ->
                                            matching.apply(listed).findAny().isEmpty())
                    ? mixed(found)
                    : Verdict.REMOVE;
        }

        /** Judges a record that also has records of other keys. */
        private static Verdict mixed(List<Erasure> found) {
            if (found.isEmpty()) {
                return Verdict.KEEP;
            }
            return found.stream().anyMatch(Erasure::getWithAggregates) ? Verdict.REMOVE : Verdict.MIXED;
        }
    }
}
