package io.millrace.delivery.format;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeader;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.erasure.ErasedRecords;
import io.millrace.common.erasure.ErasureBounds;
import io.millrace.common.erasure.Verdict;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.BinaryKeys;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.record.StoredRecord;
import io.millrace.proto.api.v1.Erasure;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Removes the erased records of one stream from the lines that deliveries store. Not thread-safe. */
public final class ErasedLines {

    private static final String FINGERPRINT = "formerFingerprint";
    private static final Pattern EDITED = Pattern.compile("\\{\"" + FINGERPRINT + "\":\"(\\p{XDigit}{16})\"");
    private static final Pattern HASHED_KEY = Pattern.compile("[0-9a-f]{32}");
    private static final String NO_MESSAGE =
            "an erasure has removed this message, which may have quoted an erased record";

    private static final String UNTOLD =
            "It has lines whose keys cannot be told. Run 'millrace delivery retry-errors', or delete them.";
    private static final String MIXED =
            "It has copies that mix a key with others. Erasing with aggregates removes those whole.";

    /** What a stream tells of the record at a sequence number. */
    public enum Fate {
        STORED,
        ERASED,
        UNKNOWN
    }

    /**
     * What is left of some lines.
     *
     * @param rest present if it differs from them
     * @param problem why it may still have erased records, and what to do about that
     */
    public record Result(Optional<ObjectBytes> rest, Optional<String> problem) {}

    private final StreamInfo stream;
    private final List<Erasure> erasures;
    private final ErasedRecords records;
    private final boolean mayHideEnvelopes;
    private final Function<SequenceNumber, Fate> fates;
    private Optional<String> problem = Optional.empty();

    /**
     * Creates the judge of some erasures.
     *
     * @param steps of the delivery
     * @param fates is asked about the lines that have no key
     */
    public ErasedLines(
            StreamInfo stream,
            List<Erasure> erasures,
            Envelopes envelopes,
            List<RecordStep> steps,
            Function<SequenceNumber, Fate> fates) {
        this.stream = stream;
        this.erasures = erasures;
        this.fates = fates;
        records = ErasedRecords.of(erasures, envelopes);
        mayHideEnvelopes = erasures.stream().anyMatch(erasure -> erasure.getCopiedFromCount() > 0)
                && steps.stream().anyMatch(step -> step.kind() == RecordStep.Kind.CALL_FUNCTION);
    }

    /** Returns the fingerprint that a line had before it was edited, by which receipts know it. */
    public static OptionalLong formerFingerprint(String line) {
        Matcher edited = EDITED.matcher(line);
        return edited.lookingAt()
                ? OptionalLong.of(HexFormat.fromHexDigitsToLong(edited.group(1)))
                : OptionalLong.empty();
    }

    public String stream() {
        return stream.name();
    }

    /** Returns whether an erasure covers a position, whatever the key there. */
    public boolean covers(SequenceNumber position) {
        return erasures.stream().anyMatch(it -> position.offset() < ErasureBounds.end(it, position.shardNumber()));
    }

    /**
     * Judges lines of the error output, which stay unchanged.
     *
     * @param name of their object
     * @throws IOException if they are not compressed in this way
     */
    public Result errors(ObjectBytes stored, Compression compression, String name) throws IOException {
        problem = Optional.empty();
        Set<String> quoting = new HashSet<>();
        Map<Long, String> changes = new HashMap<>();
        read(stored, compression, (number, line) -> change(line, quoting).ifPresent(it -> changes.put(number, it)));
        if (changes.isEmpty()) {
            return new Result(Optional.empty(), problem);
        }
        ObjectBytes rest = new ObjectBytes();
        read(stored, compression, (number, line) -> {
            String kept = changes.getOrDefault(number, line);
            if (!kept.isEmpty()) {
                rest.write((withoutMessages(kept, quoting) + "\n").getBytes(StandardCharsets.UTF_8));
            }
        });
        return new Result(Optional.of(rest.length() == 0 ? rest : compression.compress(rest, name)), problem);
    }

    private static void read(ObjectBytes stored, Compression compression, BiConsumer<Long, String> visitor)
            throws IOException {
        if (stored.length() == 0) {
            return;
        }
        try (BufferedReader in =
                new BufferedReader(new InputStreamReader(compression.plain(stored.open()), StandardCharsets.UTF_8))) {
            long number = 0;
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                visitor.accept(number++, line);
            }
        }
    }

    /**
     * Returns what replaces a line, which is an empty string if nothing does.
     *
     * @param quoting gets the message of an erased line that failed with a whole batch, because the batch's other lines have it too
     */
    private Optional<String> change(String line, Set<String> quoting) {
        ErrorSource source = new ErrorSource(stream.name(), 0);
        FailedRecord failed;
        try {
            failed = FailedRecord.parse(line, source, 0);
        } catch (IllegalArgumentException | MillraceException unreadable) {
            if (!line.isBlank() && !source.isForeign(json(line))) {
                problem = Optional.of(UNTOLD);
            }
            return Optional.empty();
        }
        Verdict verdict = judge(failed);
        if (verdict.equals(Verdict.KEEP)) {
            return Optional.empty();
        }
        ObjectNode members = json(line);
        if (failed.stage() != FailedRecord.Stage.STORED) {
            quoting.add(members.path("errorMessage").asText());
        }
        if (!(verdict instanceof Verdict.Edit(ByteBuffer data))) {
            return Optional.of("");
        }
        ObjectNode edited = FailedRecord.JSON.createObjectNode();
        edited.put(FINGERPRINT, HexFormat.of().toHexDigits(failed.fingerprint()))
                .setAll(members);
        edited.put("rawData", ByteString.copyFrom(data.duplicate()).toByteArray());
        return Optional.of(withoutMessage(edited));
    }

    private static String withoutMessages(String line, Set<String> messages) {
        if (messages.isEmpty()) {
            return line;
        }
        ObjectNode members = json(line);
        return messages.contains(members.path("errorMessage").textValue()) ? withoutMessage(members) : line;
    }

    private static String withoutMessage(ObjectNode members) {
        members.remove("lastErrorMessage");
        return members.put("errorMessage", NO_MESSAGE).toString();
    }

    private static ObjectNode json(String line) {
        try {
            return FailedRecord.JSON.readTree(line) instanceof ObjectNode members
                    ? members
                    : FailedRecord.JSON.createObjectNode();
        } catch (IOException notJson) {
            return FailedRecord.JSON.createObjectNode();
        }
    }

    /** Judges the lines of a request, which stay unchanged. */
    public Result requests(ObjectBytes lines) {
        problem = Optional.empty();
        ObjectBytes rest = new ObjectBytes();
        BufferedOrigin.each(lines, line -> {
            // Only a transformed payload is staged, and that is no envelope any more.
            BufferedOrigin origin = new BufferedOrigin(line.substring(0, line.indexOf(' ')));
            if (!judge(origin.record(new byte[0])).equals(Verdict.REMOVE)) {
                rest.write((line + "\n").getBytes(DocumentLines.BYTES));
            }
        });
        return new Result(Optional.of(rest).filter(it -> it.length() < lines.length()), problem);
    }

    /** Returns KEEP for a record that cannot be told or separated, and notes that problem. */
    private Verdict judge(FailedRecord failed) {
        ConsumerRecord record = failed.record();
        if (record.shardId().isEmpty()) {
            return withoutKey(record);
        }
        SequenceNumber position = record.sequenceNumber();
        StoredRecord stored = stored(record);
        Verdict verdict = isOfEarlierStream(record)
                ? records.judge(stored)
                : records.judge(position.shardNumber(), position.offset(), stored);
        if (verdict.equals(Verdict.MIXED)) {
            problem = Optional.of(MIXED);
            return Verdict.KEEP;
        }
        if (!verdict.equals(Verdict.KEEP)) {
            return verdict;
        }
        if (mayHideEnvelopes && failed.stage() == FailedRecord.Stage.FINISHED && covers(position)) {
            problem = Optional.of(UNTOLD);
        }
        return isKeyDecoded(record) && HASHED_KEY.matcher(record.partitionKey()).matches()
                ? withoutKey(record)
                : verdict;
    }

    private Verdict withoutKey(ConsumerRecord record) {
        SequenceNumber position = record.sequenceNumber();
        boolean hasPosition =
                position.epochSeconds() != FailedRecord.madeUp(0).epochSeconds() && !isOfEarlierStream(record);
        boolean isCovered = hasPosition
                ? covers(position)
                : erasures.stream().anyMatch(it -> record.arrivalMillis() <= it.getRecordedMillis());
        if (!isCovered) {
            return Verdict.KEEP;
        }
        Fate fate = hasPosition ? fates.apply(position) : Fate.UNKNOWN;
        if (fate == Fate.UNKNOWN) {
            problem = Optional.of(UNTOLD);
        }
        return fate == Fate.ERASED ? Verdict.REMOVE : Verdict.KEEP;
    }

    /** An error output outlives its stream, and a later stream of that name has the same offsets. */
    private boolean isOfEarlierStream(ConsumerRecord record) {
        SequenceNumber position = record.sequenceNumber();
        return record.arrivalMillis() < stream.createdMillis()
                && stream.shard(new ShardId(position.shardNumber()))
                        .filter(shard -> shard.epochSeconds() == position.epochSeconds())
                        .isEmpty();
    }

    private static StoredRecord stored(ConsumerRecord record) {
        ByteBuffer partitionKey = StandardCharsets.UTF_8.encode(record.partitionKey());
        ByteBuffer data = ByteBuffer.wrap(record.data());
        byte[] key = record.key();
        RecordHeaders headers = RecordHeaders.of(record.headers().stream()
                .map(header -> new RecordHeader(
                        StandardCharsets.UTF_8.encode(header.name()),
                        Optional.ofNullable(header.value())
                                .map(ByteBuffer::wrap)
                                .orElse(null)))
                .toList());
        ByteBuffer original = key == null ? null : ByteBuffer.wrap(key);
        return new StoredRecord(
                0,
                partitionKey,
                null,
                data,
                new BatchRecord(isKeyDecoded(record) ? keyOf(partitionKey) : original, data, headers, -1));
    }

    /** A delivery that decodes keys has replaced the one that the record had. */
    private static boolean isKeyDecoded(ConsumerRecord record) {
        byte[] key = record.key();
        return key != null
                && !BinaryKeys.partitionKey(ByteBuffer.wrap(key))
                        .equals(StandardCharsets.UTF_8.encode(record.partitionKey()));
    }

    private static ByteBuffer keyOf(ByteBuffer partitionKey) {
        try {
            ByteBuffer key = Base64.getDecoder().decode(partitionKey.duplicate());
            return BinaryKeys.partitionKey(key).equals(partitionKey) ? key : partitionKey;
        } catch (IllegalArgumentException text) {
            return partitionKey;
        }
    }
}
