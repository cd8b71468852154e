package io.millrace.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.millrace.client.KeyPlacement;
import io.millrace.client.Partitioner;
import io.millrace.client.ReadRecord;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeader;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.hash.HashKey;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.record.BatchBlocks;
import io.millrace.common.record.SequenceNumber;
import io.millrace.console.records.Direction;
import io.millrace.console.records.Found;
import io.millrace.console.records.RecordSearch;
import io.millrace.console.records.SearchStart;
import io.millrace.console.records.SearchedShard;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.key.KeySample;
import io.millrace.formats.key.TopicKeys;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.RecordEncoder;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.RegistryUnavailableException;
import io.millrace.formats.registry.SchemaLoader;
import io.millrace.formats.schema.InvalidSchemaException;
import io.millrace.formats.search.RecordFilter;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.Shard;
import io.millrace.proto.api.v1.ShardBlock;
import io.millrace.proto.api.v1.ShardBlockResult;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Writes one record as {@code millrace put} would, but asks where that command warns. An instance serves one request. */
final class RecordPuts {

    private final Viewer viewer;
    private final TimeSource time;
    private final JsonNode request;
    private final String stream;
    private final TopicLayout topic;
    private final Map<Integer, Shard> shards = new HashMap<>();
    private final ViewerFormats formats;
    private @Nullable KeySample sample;

    /**
     * @param request `stream`, `key`, `keyFormat`, `keyVersion`, `data`, `dataFormat` (`text`, `schema` or `null`), `headers` (a line
     *     NAME=VALUE for each), and `partition` or `partitioner`; an empty format is chosen by the stream's subjects
     */
    RecordPuts(Viewer viewer, Visible visible, TimeSource time, JsonNode request) {
        this.viewer = viewer;
        this.time = time;
        this.request = request;
        stream = text("stream");
        topic = TopicLayout.of(visible, stream);
        Shards.all(visible, stream)
                .forEach(shard -> shards.put(Shards.searched(shard).number(), shard));
        formats = ViewerFormats.of(viewer, time, stream, text("keyFormat"));
    }

    /** Returns whether the stream has subjects for its keys and its values, as far as the viewer can know. */
    static ObjectNode subjects(Viewer viewer, String stream) {
        Registry registry = new ViewerRegistry(viewer);
        try {
            return Json.object()
                    .put("key", registry.latest(TopicKeys.subjectOf(stream)).isPresent())
                    .put("value", registry.latest(stream + "-value").isPresent());
        } catch (RegistryUnavailableException e) {
            return Json.object();
        }
    }

    /** Writes the record, and returns its place. */
    ObjectNode put() {
        byte[] key;
        byte[] value;
        try {
            value = value();
            key = key();
        } catch (RegistryUnavailableException e) {
            throw invalid("The schema registry cannot be used: " + e.getMessage()
                    + " To write without a schema, choose the formats of the key and the data.");
        }
        List<RecordHeader> headers = headers();
        OptionalInt partition = partition(key);
        boolean isPlain = headers.isEmpty()
                && partition.isEmpty()
                && ByteString.copyFrom(key).isValidUtf8();
        SequenceNumber stored = value != null && isPlain
                ? putPlain(key, value)
                : append(
                        partition.isPresent() ? shard(topic.newestShard(partition.getAsInt())) : owner(key),
                        new BatchRecord(
                                ByteBuffer.wrap(key),
                                value == null ? null : ByteBuffer.wrap(value),
                                RecordHeaders.of(headers),
                                -1));
        ObjectNode json = Json.object().put("shard", stored.shardNumber()).put("sequence", stored.toString());
        topic.position(stored)
                .filter(position -> topic.isFixed())
                .ifPresent(position ->
                        json.put("partition", position.partition()).put("offset", Long.toString(position.offset())));
        return json;
    }

    private String text(String name) {
        return request.path(name).asText("");
    }

    private byte @Nullable [] value() {
        String format = text("dataFormat");
        byte[] data = text("data").getBytes(StandardCharsets.UTF_8);
        if (!List.of("", "text", "schema", "null").contains(format)) {
            throw invalid("'" + format + "' is not a data format; use text, schema or null.");
        }
        if (format.equals("null") || format.equals("text")) {
            return format.equals("null") ? null : data;
        }
        String subject = stream + "-value";
        Registry registry = new ViewerRegistry(viewer);
        Optional<Registry.Entry> latest = latest(registry, subject, format.isEmpty());
        if (latest.isEmpty() && format.isEmpty()) {
            return data;
        }
        try {
            SchemaLoader.Loaded schema = SchemaLoader.load(
                    registry, latest.orElseThrow(() -> invalid("There is no subject " + subject + ".")));
            return new RecordEncoder(schema.id(), schema.schema(), "").encode(data);
        } catch (BadRecordException | InvalidSchemaException | IllegalArgumentException e) {
            throw invalid("The data does not match the subject " + subject + ": " + e.getMessage() + ".");
        }
    }

    /** Only Kafka's serializers use these subjects, so a viewer who may not read the registry can still write to other streams. */
    private Optional<Registry.Entry> latest(Registry registry, String subject, boolean isGuess) {
        try {
            return registry.latest(subject);
        } catch (RegistryUnavailableException e) {
            if (isGuess && !topic.isFixed()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private byte[] key() {
        String typed = text("key");
        if (typed.isEmpty()) {
            throw invalid("Enter a key.");
        }
        Optional<KeyNotation> notation = formats.notation()
                .or(() -> latest(new ViewerRegistry(viewer), TopicKeys.subjectOf(stream), true)
                        .map(subject -> KeyNotation.SCHEMA));
        if (notation.equals(Optional.of(KeyNotation.SCHEMA))) {
            return formats.keys().encode(typed, new TopicKeys.Version(keyVersion(), OptionalInt.empty()), sample());
        }
        if (TopicKeys.mayBeMistaken(notation)) {
            formats.keys().doubt(typed, notation, sample()).ifPresent(example -> {
                throw invalid("The topic has keys such as " + QuotedText.shortened(example.text(), 100)
                        + ". Choose the key format " + example.notation().label()
                        + (notation.isEmpty() ? ", or text if you mean text." : "."));
            });
        }
        if (notation.isEmpty() && TopicKeys.looksBinary(typed, sample())) {
            throw invalid("The key is written like a binary one. Choose the key format hex, or text if you mean text.");
        }
        return TopicKeys.bytes(typed, notation.orElse(KeyNotation.TEXT));
    }

    private OptionalInt keyVersion() {
        String version = text("keyVersion").strip();
        if (!version.matches("[0-9]{0,9}")) {
            throw invalid("The key version '" + QuotedText.shortened(version, 40) + "' is not a whole number.");
        }
        return version.isEmpty() ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(version));
    }

    private List<RecordHeader> headers() {
        return text("headers")
                .lines()
                .filter(line -> !line.isBlank())
                .map(line -> {
                    int equals = line.indexOf('=');
                    if (equals == 0 || (equals < 0 && line.contains(": "))) {
                        throw invalid("The header '" + QuotedText.shortened(line, 100) + "' is not NAME=VALUE.");
                    }
                    return new RecordHeader(
                            StandardCharsets.UTF_8.encode(equals < 0 ? line : line.substring(0, equals)),
                            equals < 0 ? null : StandardCharsets.UTF_8.encode(line.substring(equals + 1)));
                })
                .toList();
    }

    /** Returns empty for MD5. */
    private OptionalInt partition(byte[] key) {
        String partition = text("partition").strip();
        String named = text("partitioner");
        if (!topic.isFixed()) {
            if (!partition.isEmpty() || !named.isEmpty()) {
                throw invalid("Stream " + stream + " places keys by MD5, because its shards can split and merge.");
            }
            return OptionalInt.empty();
        }
        if (!partition.isEmpty()) {
            return OptionalInt.of(topic.number(partition));
        }
        KeyPlacement placement = new KeyPlacement(IntStream.range(0, topic.partitionCount())
                .mapToObj(number ->
                        Shards.searched(shard(topic.newestShard(number))).range())
                .toList());
        Partitioner partitioner = named.isEmpty()
                ? detect(placement, key)
                : Arrays.stream(Partitioner.values())
                        .filter(it -> it.name().equalsIgnoreCase(named))
                        .findFirst()
                        .orElseThrow(() -> invalid("'" + named + "' is not a partitioner; use java, crc32 or md5."));
        return partitioner == Partitioner.MD5
                ? OptionalInt.empty()
                : OptionalInt.of(placement.partition(partitioner, key));
    }

    private Partitioner detect(KeyPlacement placement, byte[] key) {
        if (placement.partitionCount() == 1) {
            return Partitioner.MD5;
        }
        if (sample().isEmpty()) {
            return Partitioner.JAVA;
        }
        KeySample.Choice choice = KeySample.choose(sample().partitioners(placement), placement, key);
        if (!choice.isCertain()) {
            throw invalid("The topic's newest records do not show how its producers place keys. Choose a partitioner,"
                    + " or search for the key and enter its partition.");
        }
        return choice.partitioner();
    }

    private KeySample sample() {
        if (sample == null) {
            sample = new KeySample(topic.isFixed() ? newestRecords() : List.of());
        }
        return sample;
    }

    private List<KeySample.Entry> newestRecords() {
        RecordSearch search = new RecordSearch(
                new GrpcShardReader(viewer, stream),
                time,
                new RecordSearch.Budget(Duration.ofSeconds(1), KeySample.BYTES_PER_PARTITION));
        List<KeySample.Entry> entries = new ArrayList<>();
        int sampled = 0;
        for (int partition = 0; partition < topic.partitionCount() && sampled < KeySample.MAX_PARTITIONS; partition++) {
            List<SearchedShard> chain = topic.shards(String.valueOf(partition)).stream()
                    .filter(shards::containsKey)
                    .map(number -> Shards.searched(shard(number)))
                    .toList();
            Found found = search.step(
                    chain,
                    Direction.BACKWARD,
                    search.begin(chain, SearchStart.END),
                    RecordFilter.ALL,
                    KeySample.RECORDS_PER_PARTITION);
            if (found.end() == Found.End.BUSY && found.records().isEmpty()) {
                throw new MillraceException(
                        ErrorCode.THROUGHPUT_EXCEEDED,
                        "The topic's keys cannot be sampled, because a shard is at its read limit. Try again.");
            }
            for (ReadRecord record : found.records()) {
                HashKeyRange range = Shards.searched(
                                shard(record.sequenceNumber().shardNumber()))
                        .range();
                entries.add(new KeySample.Entry(partition, range, record));
            }
            sampled += found.records().isEmpty() ? 0 : 1;
        }
        return entries;
    }

    private Shard shard(int number) {
        return Optional.ofNullable(shards.get(number)).orElseThrow(this::resharded);
    }

    private Shard owner(byte[] key) {
        HashKey hash = KeyPlacement.md5(key);
        return shards.values().stream()
                .filter(shard -> shard.getEndingSequenceNumber().isEmpty()
                        && Shards.searched(shard).range().contains(hash))
                .findFirst()
                .orElseThrow(this::resharded);
    }

    private MillraceException resharded() {
        return new MillraceException(
                ErrorCode.RESOURCE_IN_USE,
                "The shards of " + stream + " are changing, so nothing was written. Try again.");
    }

    private SequenceNumber putPlain(byte[] key, byte[] value) {
        PutRecordRequest put = PutRecordRequest.newBuilder()
                .setStreamName(stream)
                .setPartitionKeyBytes(ByteString.copyFrom(key))
                .setData(ByteString.copyFrom(value))
                .build();
        return SequenceNumber.parse(
                viewer.call(StreamServiceGrpc.getPutRecordMethod(), put).getSequenceNumber());
    }

    private SequenceNumber append(Shard shard, BatchRecord record) {
        BatchBuilder batch = new BatchBuilder((int) BatchBuilder.maxSize(record), true);
        batch.add(record);
        AppendBlocksRequest append = AppendBlocksRequest.newBuilder()
                .setStreamName(stream)
                .addBlocks(ShardBlock.newBuilder()
                        .setShardUid(shard.getShardUid())
                        .setBlock(ByteString.copyFrom(BatchBlocks.of(batch, BatchCompression.NONE, 0))))
                .build();
        ShardBlockResult result =
                viewer.call(StreamServiceGrpc.getAppendBlocksMethod(), append).getResults(0);
        if (!result.getErrorCode().isEmpty()) {
            throw new MillraceException(ErrorCode.valueOf(result.getErrorCode()), result.getErrorMessage());
        }
        SearchedShard place = Shards.searched(shard);
        return new SequenceNumber(place.epochSeconds(), place.number(), result.getBaseOffset());
    }

    private static MillraceException invalid(String message) {
        return new MillraceException(ErrorCode.INVALID_ARGUMENT, message);
    }
}
