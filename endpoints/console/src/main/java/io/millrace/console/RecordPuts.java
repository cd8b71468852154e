package io.millrace.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.millrace.client.KeyPlacement;
import io.millrace.client.Partitioner;
import io.millrace.client.TopicDescription;
import io.millrace.client.internal.admin.Placements;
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
import io.millrace.common.hash.KeyHash;
import io.millrace.common.record.BatchBlocks;
import io.millrace.common.record.BinaryKeys;
import io.millrace.common.record.SequenceNumber;
import io.millrace.console.records.Direction;
import io.millrace.console.records.Found;
import io.millrace.console.records.RecordSearch;
import io.millrace.console.records.SearchStart;
import io.millrace.console.records.SearchedShard;
import io.millrace.formats.key.KeyMatcher;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.key.KeySample;
import io.millrace.formats.key.TopicKeys;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.RecordEncoder;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.RegistryUnavailableException;
import io.millrace.formats.registry.SchemaLoader;
import io.millrace.formats.schema.InvalidSchemaException;
import io.millrace.formats.search.HeldBack;
import io.millrace.formats.search.RecordFilter;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.Placement;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.Shard;
import io.millrace.proto.api.v1.ShardBlock;
import io.millrace.proto.api.v1.ShardBlockResult;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Writes one record as {@code millrace put} would, but refuses where that command warns. An instance serves one request. */
final class RecordPuts {

    private static final int MAX_RECORDS_OF_KEY = 100_000;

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
        Places places = places(key, value == null);
        BatchRecord record = new BatchRecord(
                ByteBuffer.wrap(key), value == null ? null : ByteBuffer.wrap(value), RecordHeaders.of(headers), -1);
        List<SequenceNumber> copies = new ArrayList<>();
        // The chosen shards come first, because a routed write can make the servers replace them.
        places.chosen()
                .forEach(number -> copies.add(append(
                        shard(topic.newestShard(number)),
                        record,
                        ShardBlock.newBuilder()
                                .setPlacement(Placement.PLACEMENT_MD5)
                                .setChosen(true))));
        if (places.isRouted()) {
            copies.add(
                    0,
                    value != null
                                    && headers.isEmpty()
                                    && BinaryKeys.partitionKey(ByteBuffer.wrap(key))
                                            .equals(ByteBuffer.wrap(key))
                            ? putPlain(key, value)
                            : route(key, record));
        }
        SequenceNumber stored = copies.get(0);
        ObjectNode json = Json.object().put("shard", stored.shardNumber()).put("sequence", stored.toString());
        places.chosen().stream().skip(places.isRouted() ? 0 : 1).forEach(json.putArray("otherPartitions")::add);
        topic.position(stored.shardNumber(), stored.offset())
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
        formats.keys().doubt(typed, notation, this::sample).ifPresent(doubt -> {
            throw invalid("The key may be wrong, because " + doubt.reason() + ". Choose the key format "
                    + doubt.notation().label() + (notation.isEmpty() ? ", or text if you mean text." : "."));
        });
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

    /**
     * Where a record goes.
     *
     * @param isRouted whether it goes where the stored placement says
     * @param chosen the partitions that get it besides; only a tombstone has several, because it goes wherever its key has values
     */
    private record Places(boolean isRouted, List<Integer> chosen) {}

    private Places places(byte[] key, boolean isTombstone) {
        String partition = text("partition").strip();
        Optional<Partitioner> named =
                Optional.of(text("partitioner")).filter(name -> !name.isEmpty()).map(RecordPuts::partitioner);
        if (!topic.isFixed()) {
            if (!partition.isEmpty() || named.isPresent()) {
                throw invalid("Stream " + stream + " places keys by MD5, because its shards can split and merge.");
            }
            return new Places(true, List.of());
        }
        if (!partition.isEmpty()) {
            return new Places(false, List.of(topic.number(partition)));
        }
        Optional<TopicDescription.Placement> stored = topic.placement();
        boolean hasOnePlacement = stored.filter(it -> !it.possible().isEmpty()).isPresent();
        Partitioner partitioner = named.or(() -> stored.map(TopicDescription.Placement::partitioner))
                .or(() -> Optional.of(Partitioner.MD5).filter(any -> topic.partitionCount() == 1))
                .orElseThrow(() -> invalid(
                        "Topic " + stream + " stores no placement of keys until the cluster's upgrade is finalized."
                                + " Choose a partitioner, or search for the key and enter its partition."));
        if (hasOnePlacement && partitioner != stored.orElseThrow().partitioner()) {
            throw Placements.contradiction(stream, stored.orElseThrow().partitioner(), partitioner);
        }
        // Among the keys of a custom partitioner, the servers place none; a value then fails with their reason.
        boolean isRouted = hasOnePlacement || (named.isEmpty() && !isTombstone);
        Set<Integer> chosen = new TreeSet<>();
        if (isTombstone
                && topic.partitionCount() > 1
                && stored.map(TopicDescription.Placement::hasStrayKeys).orElse(true)) {
            chosen.addAll(partitionsWithValues(key));
        }
        int home = new KeyPlacement(IntStream.range(0, topic.partitionCount())
                        .mapToObj(number -> Shards.searched(shard(topic.newestShard(number)))
                                .range())
                        .toList())
                .partition(partitioner, key);
        if (isRouted) {
            chosen.remove(home);
        } else {
            chosen.add(home);
        }
        return new Places(isRouted, List.copyOf(chosen));
    }

    private static Partitioner partitioner(String named) {
        return Arrays.stream(Partitioner.values())
                .filter(it -> it.name().equalsIgnoreCase(named))
                .findFirst()
                .orElseThrow(() -> invalid("'" + named + "' is not a partitioner; use java, crc32, fnv1a or md5."));
    }

    /** The block states its placement, so the servers reject it if that has changed. */
    private SequenceNumber route(byte[] key, BatchRecord record) {
        KeyHash hash = topic.placement()
                .map(it -> KeyHash.valueOf(it.partitioner().name()))
                .orElse(KeyHash.MD5);
        ShardBlock.Builder block = ShardBlock.newBuilder().setPlacement(hash.message());
        if (hash == KeyHash.MD5) {
            return append(owner(key), record, block);
        }
        int count = topic.partitionCount();
        return append(
                shard(topic.newestShard(hash.partition(ByteBuffer.wrap(key), count))),
                record,
                block.setPartitionCount(count));
    }

    /** Searches the whole topic, within the budget of one step. */
    private Set<Integer> partitionsWithValues(byte[] key) {
        HeldBack held = HeldBack.in(
                viewer.shardCalls(stream),
                shards.values().stream().map(Shard::getShardId).toList());
        if (!held.isEmpty()) {
            throw invalid("The tombstone might miss its key, because " + ShardEnds.describe(viewer, held)
                    + ". Try again later, or enter a partition.");
        }
        RecordSearch search = new RecordSearch(new GrpcShardReader(viewer, stream), time, RecordSearch.Budget.DEFAULT);
        List<SearchedShard> all = shards.values().stream().map(Shards::searched).toList();
        KeyMatcher matcher =
                formats.keys().matcher(List.of(HexFormat.of().formatHex(key)), Optional.of(KeyNotation.HEX));
        Found found = search.step(
                all,
                Direction.FORWARD,
                search.begin(all, SearchStart.OLDEST),
                new RecordFilter(Optional.of(matcher), "", List.of(), Optional.empty(), formats::value),
                MAX_RECORDS_OF_KEY);
        if (found.end() != Found.End.ALL) {
            throw invalid(
                    "The topic is too large or too busy to be searched here for the partitions of the key. Use the"
                            + " command below, or enter a partition.");
        }
        return found.records().stream()
                .filter(record -> record.value() != null)
                .map(record ->
                        topic.position(record).orElseThrow(this::resharded).partition())
                .collect(Collectors.toSet());
    }

    private KeySample sample() {
        if (sample == null) {
            sample = KeySample.read(
                    viewer.shardCalls(stream),
                    topic.isFixed() ? topic.shardIds() : List.of(),
                    shards.values().stream().map(Shard::getShardId).collect(Collectors.toSet()));
        }
        return sample;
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

    private SequenceNumber append(Shard shard, BatchRecord record, ShardBlock.Builder block) {
        BatchBuilder batch = new BatchBuilder((int) BatchBuilder.maxSize(record), true);
        batch.add(record);
        AppendBlocksRequest append = AppendBlocksRequest.newBuilder()
                .setStreamName(stream)
                .addBlocks(block.setShardUid(shard.getShardUid())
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
