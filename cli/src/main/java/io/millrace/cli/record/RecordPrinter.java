package io.millrace.cli.record;

import com.fasterxml.jackson.databind.node.NullNode;
import io.millrace.cli.input.ShardIds;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Terminal;
import io.millrace.cli.terminal.TerminalTraits;
import io.millrace.cli.terminal.Times;
import io.millrace.client.DeadLetter;
import io.millrace.client.Header;
import io.millrace.client.ReadRecord;
import io.millrace.formats.key.TopicKeys;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Writes records as they come. For one thread. */
final class RecordPrinter {

    private static final int KEY_WIDTH = 20;
    private static final String ROW = "%-23s  %5s  %-" + KEY_WIDTH + "s  %s";
    private static final String PARTITION_AND_OFFSET = "%9s  %10s";

    private final RecordFormat format;
    private final PrintStream out;
    private final TerminalTraits traits;
    private final KafkaPositions positions;
    private final ShownData contents;
    private boolean showsOffsets;
    private boolean titled;

    /** @param showsOffsets whether a table has partitions and offsets in place of shards, even if the stream is not fixed */
    RecordPrinter(
            RecordFormat format,
            Terminal terminal,
            KafkaPositions positions,
            boolean showsOffsets,
            ShownData contents) {
        this.contents = contents;
        this.positions = positions;
        this.showsOffsets = showsOffsets;
        this.format = format;
        this.out = terminal.out();
        this.traits = terminal.traits();
    }

    /** Writes one record, which may have been taken out of a dead letter. */
    void print(ReadRecord record, Optional<DeadLetterView> unwrapped) {
        switch (format) {
            case TABLE -> row(record);
            case JSON -> {
                Map<String, Object> json = json(record);
                unwrapped.flatMap(DeadLetterView::letter).ifPresent(origin -> json.put("deadLetter", json(origin)));
                out.println(Json.line(json));
            }
            case RAW -> {
                byte[] data = contents.decodedValue(record).orElse(record.data());
                if (data.length == 0 || data[data.length - 1] != '\n') {
                    data = Arrays.copyOf(data, data.length + 1);
                    data[data.length - 1] = '\n';
                }
                out.write(data, 0, data.length);
            }
        }
    }

    /** False once nobody reads what is written, as after {@code | head}. */
    boolean isRead() {
        return !out.checkError();
    }

    private void row(ReadRecord record) {
        Optional<TopicKeys.Printed> key = contents.key(record);
        contents.suggestOptions(record, key);
        if (!titled) {
            titled = true;
            showsOffsets |= positions.of(record).isPresent() && positions.isFixed();
            String place = showsOffsets ? String.format(PARTITION_AND_OFFSET, "PARTITION", "OFFSET") : "SHARD";
            out.println(String.format(ROW, "ARRIVED", place, "KEY", "DATA"));
        }
        String line = String.format(
                ROW,
                Times.exactly(record.arrivalMillis()),
                showsOffsets ? partitionAndOffset(record) : ShardIds.brief(record.shardId()),
                keyCell(key.map(TopicKeys.Printed::text).orElse("")),
                headers(record) + shown(contents.decodedValue(record).orElse(record.value())));
        out.println(traits.outIsTerminal() ? cut(line, traits.width()) : line);
    }

    /** A long key makes its row wider, so that it can be copied into another command. */
    private String keyCell(String key) {
        return traits.outIsTerminal() ? cut(printable(key), Math.max(KEY_WIDTH, traits.width() / 2)) : printable(key);
    }

    private String partitionAndOffset(ReadRecord record) {
        return positions
                .of(record)
                .map(position -> String.format(PARTITION_AND_OFFSET, position.partition(), position.offset()))
                .orElseGet(() -> String.format(PARTITION_AND_OFFSET, "?", "?"));
    }

    private static String shown(byte @Nullable [] bytes) {
        return bytes == null
                ? "(null)"
                : text(bytes).map(text -> printable(withoutLineEnd(text))).orElseGet(() -> hex(bytes));
    }

    private static String headers(ReadRecord record) {
        List<Header> headers = record.headers();
        return headers.isEmpty()
                ? ""
                : headers.stream()
                        .map(header -> printable(header.name()) + "=" + shown(header.value()))
                        .collect(Collectors.joining(", ", "[", "] "));
    }

    private Map<String, Object> json(ReadRecord record) {
        Map<String, Object> json = Json.object();
        json.put("shardId", record.shardId());
        json.put("sequenceNumber", record.sequenceNumber().toString());
        positions.of(record).ifPresent(position -> {
            json.put("partition", position.partition());
            json.put("offset", position.offset());
        });
        json.put("partitionKey", record.partitionKey());
        Optional.ofNullable(record.explicitHashKey())
                .ifPresent(hash -> json.put(JsonRecords.HASH_KEY, hash.toString()));
        json.put("arrival", Instant.ofEpochMilli(record.arrivalMillis()).toString());
        Optional<byte[]> decoded = contents.decodedValue(record);
        put(json, "data", decoded.orElse(record.value()));
        decoded.ifPresent(data -> json.put(JsonRecords.DATA_FORMAT, JsonRecords.DECODED));
        Optional<TopicKeys.Printed> key = contents.convertedKey(record);
        // In a topic, the members do not depend on the kind of block that the writer has used.
        boolean isOfTopic = record.details() != null || positions.isFixed();
        if (key.isPresent()) {
            json.put("key", key.get().text());
            json.put(JsonRecords.KEY_FORMAT, key.get().notation().label());
            key.get().schemaId().ifPresent(id -> json.put(JsonRecords.KEY_SCHEMA_ID, id));
        } else if (isOfTopic) {
            put(json, "key", record.key());
        }
        if (isOfTopic) {
            json.put("timestamp", Instant.ofEpochMilli(record.timestampMillis()).toString());
            json.put(
                    "headers",
                    record.headers().stream().map(RecordPrinter::json).toList());
        }
        return json;
    }

    private static Map<String, Object> json(DeadLetter letter) {
        Map<String, Object> json = Json.object();
        json.put("application", letter.application());
        json.put("stream", letter.stream());
        json.put("shardId", letter.shardId());
        json.put("sequenceNumber", letter.sequenceNumber());
        json.put("attempts", letter.attempts());
        json.put("cause", letter.cause());
        return json;
    }

    private static Map<String, Object> json(Header header) {
        Map<String, Object> json = Json.object();
        json.put("name", header.name());
        put(json, "value", header.value());
        return json;
    }

    /** Bytes that are not UTF-8 go into a member whose name ends in Base64. */
    private static void put(Map<String, Object> json, String name, byte @Nullable [] bytes) {
        if (bytes == null) {
            json.put(name, NullNode.getInstance());
        } else {
            text(bytes)
                    .ifPresentOrElse(
                            text -> json.put(name, text),
                            () -> json.put(name + "Base64", Base64.getEncoder().encodeToString(bytes)));
        }
    }

    private static Optional<String> text(byte[] data) {
        try {
            return Optional.of(StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(data))
                    .toString());
        } catch (CharacterCodingException binary) {
            return Optional.empty();
        }
    }

    /** The agents' records have one. */
    private static String withoutLineEnd(String text) {
        return text.replaceFirst("\\r?\\n\\z", "");
    }

    private static String hex(byte[] data) {
        return "0x" + HexFormat.of().formatHex(data);
    }

    /** Records come from strangers: none may move the cursor or set the title of somebody's terminal. */
    private static String printable(String text) {
        boolean plain = text.codePoints().noneMatch(Character::isISOControl);
        return plain ? text : text.replaceAll("\\p{Cntrl}", "·").replaceAll("[\\x{80}-\\x{9f}]", "·");
    }

    private static String cut(String text, int width) {
        return text.length() <= width ? text : text.substring(0, width - 1) + "…";
    }
}
