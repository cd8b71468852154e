package io.millrace.common.metadata;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.storage.v1.ErasureGone;
import io.millrace.proto.storage.v1.ErasureRecord;
import io.millrace.proto.storage.v1.FormerOutputs;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * The erasures whose records something could still bring back, and the mirrors and places of backups that follow them (ADR 0084).
 * Entries outlive their streams, because backups do. Immutable.
 *
 * @param rows the entries by the UID of their stream, and by number
 * @param unapplied the entries that the servers have yet to apply, in the same order
 * @param restored the number of entries in the state RESTORED, for each stream that has any
 * @param followers by stream and name
 * @param formerOutputs by the UID of their stream
 */
public record ErasureLedger(
        TreePMap<Long, TreePMap<Long, Row>> rows,
        TreePMap<Long, TreePMap<Long, Row>> unapplied,
        TreePMap<Long, Integer> restored,
        TreePMap<String, ErasureFollower> followers,
        TreePMap<Long, FormerOutputs> formerOutputs) {
    public static final ErasureLedger NONE =
            new ErasureLedger(TreePMap.empty(), TreePMap.empty(), TreePMap.empty(), TreePMap.empty(), TreePMap.empty());

    private static final Duration OVERDUE = Duration.ofHours(1);
    private static final int MAX_OVERDUE = 20;

    /**
     * An entry. It stays encoded, because its objects would take several times the memory.
     *
     * @param keysHash the hash code of its {@code key_hashes}
     */
    public record Row(
            long streamUid,
            long number,
            long id,
            long recordedMillis,
            int keysHash,
            ErasureEntry.State state,
            ByteString encoded) {
        public ErasureEntry entry() {
            try {
                return ErasureEntry.parseFrom(encoded);
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException(e);
            }
        }

        public Erasure erasure() {
            return entry().getErasure();
        }

        /** Returns the record that removes it. */
        public MetadataRecord gone() {
            return recordOf(ErasureRecord.newBuilder()
                    .setEntryGone(
                            ErasureGone.newBuilder().setStreamUid(streamUid).setNumber(number)));
        }
    }

    public static MetadataRecord recordOf(ErasureRecord.Builder change) {
        return MetadataRecord.newBuilder().setErasure(change).build();
    }

    public static MetadataRecord recordOf(ErasureEntry entry) {
        return recordOf(ErasureRecord.newBuilder().setEntry(entry));
    }

    public static MetadataRecord recordOf(ErasureFollower follower) {
        return recordOf(ErasureRecord.newBuilder().setFollower(follower));
    }

    /** Returns the entries of all streams, by stream. */
    public Stream<Row> all() {
        return rows.values().stream().flatMap(stream -> stream.values().stream());
    }

    /** Returns the entries of a stream, by number. */
    public Collection<Row> of(long streamUid) {
        return rows.getOrDefault(streamUid, TreePMap.empty()).values();
    }

    /** Returns the erasures of a stream from a number on. */
    public List<Erasure> from(long streamUid, long number) {
        return rows.getOrDefault(streamUid, TreePMap.empty()).tailMap(number).values().stream()
                .map(Row::erasure)
                .toList();
    }

    /** Returns the entries of a stream that the servers have yet to apply, by number. */
    public Collection<Row> unappliedOf(long streamUid) {
        return unapplied.getOrDefault(streamUid, TreePMap.empty()).values();
    }

    /** Returns why a stream that has entries in the state RESTORED cannot be read. */
    public static String unreadable(StreamInfo stream) {
        return "Stream " + DeletedStreams.publicName(stream)
                + " cannot be read until the servers have removed the records"
                + " that were erased after its backup. That needs all servers.";
    }

    /** Returns that sentence for each such stream. */
    public static List<String> unreadableStreams(MetadataImage image) {
        return image.erasures().restored().keySet().stream()
                .flatMap(uid -> image.stream(uid).stream())
                .map(ErasureLedger::unreadable)
                .toList();
    }

    /** Returns a sentence for some of the streams with an erasure that the servers, a mirror or a place of backups should long have. */
    public static List<String> overdue(MetadataImage image, long nowMillis) {
        ErasureLedger ledger = image.erasures();
        return ledger.rows().keySet().stream()
                .flatMap(uid -> image.stream(uid).stream())
                .flatMap(stream -> ledger
                        .lacking(stream.uid(), nowMillis - OVERDUE.toMillis())
                        .map(obstacle -> "An erasure in stream " + DeletedStreams.publicName(stream)
                                + " is not finished after an hour, because " + obstacle
                                + ". See `millrace erasure list`.")
                        .stream())
                .limit(MAX_OVERDUE)
                .toList();
    }

    private Optional<String> lacking(long streamUid, long beforeMillis) {
        List<Row> old = rows.getOrDefault(streamUid, TreePMap.empty()).values().stream()
                .filter(row -> row.recordedMillis() < beforeMillis)
                .toList();
        if (old.stream().anyMatch(row -> row.state() == ErasureEntry.State.STATE_PENDING)) {
            return Optional.of("the servers have not applied it");
        }
        return followersOf(streamUid).stream()
                .filter(follower -> {
                    // A backup is never changed, so its place only has to store the entry.
                    long done = follower.getStreamUid() == 0 ? follower.getReceived() : follower.getApplied();
                    return old.stream()
                            .anyMatch(row -> row.number() > done && row.entry().getNeededNumber() > done);
                })
                .findFirst()
                .map(follower -> follower.getName() + " lacks it");
    }

    /** Returns the places of backups, and the mirrors of a stream. */
    public List<ErasureFollower> followersOf(long streamUid) {
        return Stream.of(0L, streamUid)
                .distinct()
                .flatMap(uid -> followers.subMap(uid + "/", uid + "0").values().stream())
                .toList();
    }

    public FormerOutputs formerOutputsOf(long streamUid) {
        return formerOutputs.getOrDefault(streamUid, FormerOutputs.getDefaultInstance());
    }

    public static String key(ErasureFollower follower) {
        return follower.getStreamUid() + "/" + follower.getName();
    }

    ErasureLedger with(ErasureRecord change) {
        return switch (change.getRecordCase()) {
            case ENTRY -> with(change.getEntry());
            case ENTRY_GONE ->
                without(
                        change.getEntryGone().getStreamUid(),
                        change.getEntryGone().getNumber());
            case FOLLOWER -> with(followers.plus(key(change.getFollower()), change.getFollower()));
            case FOLLOWER_GONE -> with(followers.minus(key(change.getFollowerGone())));
            case FORMER_OUTPUTS ->
                new ErasureLedger(
                        rows,
                        unapplied,
                        restored,
                        followers,
                        formerOutputs.plus(change.getFormerOutputs().getStreamUid(), change.getFormerOutputs()));
            case RECORD_NOT_SET ->
                throw new IllegalArgumentException("a metadata record is from a newer version; upgrade this server");
        };
    }

    /** A stream that is gone has nothing to apply. Its mirrors stay, because they still have its records. */
    ErasureLedger withoutStream(long streamUid) {
        ErasureLedger ledger = new ErasureLedger(rows, unapplied, restored, followers, formerOutputs.minus(streamUid));
        for (Row row : unappliedOf(streamUid)) {
            ledger = ledger.with(row.entry().toBuilder()
                    .setState(ErasureEntry.State.STATE_APPLIED)
                    .build());
        }
        return ledger;
    }

    Stream<MetadataRecord> records() {
        // An iterator over flatMap would buffer the records of a whole stream.
        return Stream.concat(
                all().toList().stream().map(row -> recordOf(row.entry())),
                Stream.concat(
                        followers.values().stream().map(ErasureLedger::recordOf),
                        formerOutputs.values().stream()
                                .map(outputs ->
                                        recordOf(ErasureRecord.newBuilder().setFormerOutputs(outputs)))));
    }

    private ErasureLedger with(TreePMap<String, ErasureFollower> others) {
        return new ErasureLedger(rows, unapplied, restored, others, formerOutputs);
    }

    private ErasureLedger with(ErasureEntry entry) {
        Erasure erasure = entry.getErasure();
        Row row = new Row(
                erasure.getStreamUid(),
                entry.getNumber(),
                erasure.getId(),
                erasure.getRecordedMillis(),
                erasure.getKeyHashes().hashCode(),
                entry.getState(),
                entry.toByteString());
        ErasureLedger rest = without(row.streamUid(), row.number());
        return new ErasureLedger(
                plus(rest.rows, row),
                row.state() == ErasureEntry.State.STATE_APPLIED ? rest.unapplied : plus(rest.unapplied, row),
                rest.counted(row, 1),
                followers,
                formerOutputs);
    }

    private ErasureLedger without(long streamUid, long number) {
        Row row = rows.getOrDefault(streamUid, TreePMap.empty()).get(number);
        return row == null
                ? this
                : new ErasureLedger(
                        minus(rows, row), minus(unapplied, row), counted(row, -1), followers, formerOutputs);
    }

    private TreePMap<Long, Integer> counted(Row row, int change) {
        if (row.state() != ErasureEntry.State.STATE_RESTORED) {
            return restored;
        }
        int count = Objects.requireNonNullElse(restored.get(row.streamUid()), 0) + change;
        return count == 0 ? restored.minus(row.streamUid()) : restored.plus(row.streamUid(), count);
    }

    private static TreePMap<Long, TreePMap<Long, Row>> plus(TreePMap<Long, TreePMap<Long, Row>> all, Row row) {
        return all.plus(
                row.streamUid(),
                all.getOrDefault(row.streamUid(), TreePMap.empty()).plus(row.number(), row));
    }

    private static TreePMap<Long, TreePMap<Long, Row>> minus(TreePMap<Long, TreePMap<Long, Row>> all, Row row) {
        TreePMap<Long, Row> rest =
                all.getOrDefault(row.streamUid(), TreePMap.empty()).minus(row.number());
        return rest.isEmpty() ? all.minus(row.streamUid()) : all.plus(row.streamUid(), rest);
    }
}
