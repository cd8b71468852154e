package io.millrace.agent.record;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.hash.HashKey;
import io.millrace.common.record.UserRecord;
import io.millrace.common.text.TextEncoding;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Turns slices of a file into records to send. Without conversions the bytes pass unchanged. A record that cannot be
 * converted, for whatever reason, also passes unchanged and is counted. Confined to one thread.
 */
public final class RecordMaker {

    /** The maximum size of a record's data: 1 MiB, less the longest partition key that the agent uses. */
    public static final int MAX_BYTES = 1024 * 1024 - 32;

    private static final HexFormat HEX = HexFormat.of();
    private static final String PART_KEY = "split-";

    /** A file that vanishes in the middle of a line leaves its key behind. */
    private static final int MAX_PART_KEYS = 1000;

    private final RecordSyntax syntax;
    private final List<Conversion> configured;
    private final String terminator;
    private final Optional<LongSupplier> randomKeys;
    private List<Conversion> conversions;
    private long unconverted;
    private String lastFailure = "";
    private long split;

    /** The keys of the lines whose last part is still to come, by file. */
    private final Map<String, String> partKeys = new HashMap<>();

    private String containerPath = "";
    private Optional<Container> container = Optional.empty();

    /**
     * Creates a maker.
     *
     * @param terminator ends each part of a long line but the last
     * @param randomKeys supplies partition keys; if empty, the key is the MD5 hash of the record
     */
    public RecordMaker(
            RecordSyntax syntax, List<Conversion> conversions, String terminator, Optional<LongSupplier> randomKeys) {
        this.syntax = syntax;
        configured = List.copyOf(conversions);
        this.conversions = configured;
        this.terminator = terminator;
        this.randomKeys = randomKeys;
    }

    /** Sets the CSV header of the file whose slices follow. It takes the place of the conversion that has asked for it. */
    public void use(Optional<CsvHeader> header) {
        List<Conversion> adapted = new ArrayList<>(configured);
        header.ifPresent(it -> adapted.set(adapted.indexOf(syntax.csv().orElseThrow()), it));
        conversions = adapted;
    }

    /**
     * Makes the records of a slice. That is one record, or several if the slice has lines of a container's stdout and stderr.
     *
     * @param path the file that the bytes come from
     * @param encoding the encoding of that file; conversions write UTF-8
     */
    public List<UserRecord> make(byte[] bytes, Cut.Slice slice, String path, Charset encoding, long nowMillis) {
        byte[] raw = Arrays.copyOfRange(bytes, slice.start(), slice.end());
        if (slice.part() != Cut.Part.WHOLE) {
            return List.of(part(raw, slice.part(), path, encoding));
        }
        if (syntax.cri().isPresent()) {
            return containerRecords(raw, path, nowMillis);
        }
        return List.of(record(
                conversions.isEmpty() ? raw : convert(raw, encoding, nowMillis).orElse(raw)));
    }

    private Optional<byte[]> convert(byte[] raw, Charset encoding, long nowMillis) {
        Optional<String> text = decode(raw, encoding);
        return text.isEmpty()
                ? Optional.empty()
                : convert(withoutEnding(TextEncoding.withoutMark(text.get())), nowMillis);
    }

    /** Applies each conversion that accepts the text. The result is empty if none did, or if it is too large to send. */
    private Optional<byte[]> convert(String record, long nowMillis) {
        String text = record;
        boolean isChanged = false;
        Optional<String> failure = Optional.empty();
        for (Conversion conversion : conversions) {
            try {
                text = conversion.convert(text, nowMillis);
                isChanged = true;
            } catch (ConversionException e) {
                failure = Optional.ofNullable(e.getMessage());
            } catch (RuntimeException | StackOverflowError e) {
                failure = Optional.of(conversion.getClass().getSimpleName() + " failed with "
                        + e.getClass().getName());
            }
            if (text.length() > MAX_BYTES) {
                break;
            }
        }
        byte[] data = (text + "\n").getBytes(UTF_8);
        if (isChanged && data.length > MAX_BYTES) {
            failure = Optional.of("the converted record would be larger than 1 MiB");
            isChanged = false;
        }
        failure.ifPresent(this::failed);
        return isChanged ? Optional.of(data) : Optional.empty();
    }

    private Optional<String> decode(byte[] raw, Charset encoding) {
        try {
            return Optional.of(
                    encoding.newDecoder().decode(ByteBuffer.wrap(raw)).toString());
        } catch (CharacterCodingException e) {
            failed("the record is not valid " + encoding
                    + "; set the flow's \"encoding\", for example to windows-1252");
            return Optional.empty();
        }
    }

    private List<UserRecord> containerRecords(byte[] raw, String path, long nowMillis) {
        if (!path.equals(containerPath)) {
            containerPath = path;
            container = Container.of(path);
        }
        List<UserRecord> records = new ArrayList<>(1);
        for (CriLog.Message message : CriLog.messages(raw, syntax.start().isPresent())) {
            Optional<String> text = Optional.empty();
            if (message.first().isPresent()) {
                text = decode(message.text(), syntax.encoding().orElse(UTF_8));
            } else {
                failed("the line is not in the CRI format (TIME stdout|stderr P|F TEXT)");
            }
            if (text.isPresent()) {
                addContainerRecords(message.first().orElseThrow(), text.get(), message.isPartial(), nowMillis, records);
            } else {
                records.add(record(message.source()));
            }
        }
        return records;
    }

    /** A message whose JSON is too large becomes several records; all but the last are marked as partial. */
    private void addContainerRecords(
            CriLog.Line first, String text, boolean isPartial, long nowMillis, List<UserRecord> records) {
        ObjectNode object = JsonNodeFactory.instance.objectNode();
        object.put("time", first.time()).put("stream", first.stream()).put("log", text);
        object.put("namespace", container.map(Container::namespace).orElse(null));
        object.put("pod", container.map(Container::pod).orElse(null));
        object.put("container", container.map(Container::name).orElse(null));
        if (isPartial) {
            object.put("partial", true);
        }
        String json = syntax.cri().orElseThrow().write(object);
        byte[] data = (json + "\n").getBytes(UTF_8);
        if (data.length > MAX_BYTES) {
            int half = text.offsetByCodePoints(text.length() / 2, 1);
            addContainerRecords(first, text.substring(0, half), true, nowMillis, records);
            addContainerRecords(first, text.substring(half), isPartial, nowMillis, records);
        } else {
            records.add(record(
                    conversions.isEmpty() ? data : convert(json, nowMillis).orElse(data)));
        }
    }

    private void failed(String reason) {
        unconverted++;
        lastFailure = reason;
    }

    private static String withoutEnding(String text) {
        int end = text.length();
        if (end > 0 && text.charAt(end - 1) == '\n') {
            end--;
        }
        while (end > 0 && text.charAt(end - 1) == '\r') {
            end--;
        }
        return text.substring(0, end);
    }

    /** The parts of a line pass unconverted. They share a key, so that they stay in order and a reader can join them. */
    private UserRecord part(byte[] raw, Cut.Part part, String path, Charset encoding) {
        String key = partKeys.remove(path);
        if (key == null) {
            split++;
            key = PART_KEY + key(raw).substring(0, Long.BYTES * 2);
        }
        if (part == Cut.Part.LAST) {
            return new UserRecord(key, null, raw);
        }
        if (partKeys.size() >= MAX_PART_KEYS) {
            partKeys.clear();
        }
        partKeys.put(path, key);
        byte[] ending = terminator.getBytes(encoding);
        byte[] data = Arrays.copyOf(raw, raw.length + ending.length);
        System.arraycopy(ending, 0, data, raw.length, ending.length);
        return new UserRecord(key, null, data);
    }

    private String key(byte[] data) {
        if (randomKeys.isPresent()) {
            return HEX.toHexDigits(randomKeys.get().getAsLong());
        }
        return HEX.formatHex(HashKey.ofPartitionKey(data).toBytes());
    }

    private UserRecord record(byte[] data) {
        return new UserRecord(key(data), null, data);
    }

    /** The number of records that a conversion could not process. */
    public long unconverted() {
        return unconverted;
    }

    /** The reason for the most recent of them. */
    public String lastFailure() {
        return lastFailure;
    }

    /** The number of lines that were too long for one record. */
    public long split() {
        return split;
    }
}
