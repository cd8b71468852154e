package io.millrace.mirror;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.record.StoredRecord;
import io.millrace.mirror.kinesis.AwsCalls;
import io.millrace.mirror.kinesis.GlueSettings;
import io.millrace.mirror.kinesis.KinesisMigration;
import io.millrace.mirror.migration.Migration;
import io.millrace.mirror.migration.MigrationException;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.CopyFence;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Run;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** A model of a stream in Kinesis, and of its KCL application's table in DynamoDB. */
final class SimulatedKinesis extends SimulatedSource {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String END = "SHARD_END";
    private static final String START = "TRIM_HORIZON";
    /** The sequence numbers of each stream of the name have a range of their own. */
    private static final long NUMBERS = 1000;

    private record Entry(String name, long arrivalMillis) {}

    private static final class Shard {
        final int number;
        final int parent;
        final BigInteger from;
        final BigInteger to;
        final NavigableMap<Long, Entry> records = new TreeMap<>();
        boolean isClosed;
        String checkpoint = START;

        Shard(int number, int parent, BigInteger from, BigInteger to) {
            this.number = number;
            this.parent = parent;
            this.from = from;
            this.to = to;
        }
    }

    private final SimulatedGroups destination;
    private final List<Shard> shards = new ArrayList<>();
    private long generation;
    private long sequence;
    private boolean isPageShort;
    private boolean isIteratorExpired;

    SimulatedKinesis(GatedClusters clusters, SimulatedGroups destination) {
        super(clusters);
        this.destination = destination;
        create();
    }

    private void create() {
        sequence = ++generation * NUMBERS;
        shards.clear();
        shards.add(new Shard(0, -1, BigInteger.ZERO, BigInteger.TWO.pow(128).subtract(BigInteger.ONE)));
    }

    @Override
    void put() {
        String name = "r" + acknowledged.size();
        acknowledged.add(name);
        put(name);
    }

    private void put(String name) {
        List<Shard> open = shards.stream().filter(shard -> !shard.isClosed).toList();
        sequence += 7;
        open.get(acknowledged.size() % open.size()).records.put(sequence, new Entry(name, clusters.wallMillis()));
    }

    @Override
    void consume() {
        for (Shard shard : shards) {
            Map.Entry<Long, Entry> next = shard.checkpoint.equals(END)
                    ? null
                    : shard.records.higherEntry(shard.checkpoint.equals(START) ? 0 : Long.parseLong(shard.checkpoint));
            if (next != null) {
                processed.add(next.getValue().name);
                shard.checkpoint = next.getKey().toString();
                return;
            }
            shard.checkpoint = shard.isClosed ? END : shard.checkpoint;
        }
    }

    @Override
    void expire() {
        shards.stream()
                .filter(shard -> !shard.records.isEmpty())
                .min(Comparator.comparing(shard -> shard.records.firstKey()))
                .ifPresent(shard -> removed.add(shard.records.pollFirstEntry().getValue().name));
    }

    @Override
    void reshard() {
        Shard parent = shards.get(shards.size() - 1);
        BigInteger middle = parent.from.add(parent.to).shiftRight(1);
        parent.isClosed = true;
        shards.add(new Shard(shards.size(), parent.number, parent.from, middle));
        shards.add(new Shard(shards.size(), parent.number, middle.add(BigInteger.ONE), parent.to));
    }

    @Override
    void recreate() {
        create();
        put("foreign");
        shards.get(0).checkpoint = Long.toString(sequence);
    }

    @Override
    void offerEvents(Run run, BooleanSupplier isInUse) {
        run.offer(Event.CUT, "page", 2, () -> true, () -> isPageShort = true);
        run.offer(Event.OTHER_ANSWER, "expired-iterator", 1, () -> true, () -> isIteratorExpired = true);
    }

    @Override
    Migration open(ClusterCalls calls, boolean keepsDeleted, Consumer<String> notices) {
        AwsCalls aws =
                (operation, input) -> JSON.valueToTree(clusters.call("aws", operation, () -> serve(operation, input)));
        return new KinesisMigration(
                new KinesisMigration.Settings(
                        STREAM,
                        aws,
                        aws,
                        GlueSettings.WITHOUT_ENDPOINT,
                        1 << 20,
                        List.of(GROUP),
                        (table, scan, copy) ->
                                clusters.call("copy", "ImportLeases", () -> importLeases(table, scan, copy)),
                        "",
                        false,
                        true,
                        notices),
                calls,
                clusters);
    }

    /** Like the SDK's import, it leaves existing items alone. */
    private boolean importLeases(String table, String scan, CopyFence copy) {
        destination.requireUnfenced(List.of(copy));
        try {
            for (JsonNode item : JSON.readTree(scan).path("Items")) {
                Attributes.Builder lease = Attributes.newBuilder();
                for (String name : List.of("leaseKey", "checkpoint")) {
                    lease.putValues(
                            name,
                            AttributeValue.newBuilder()
                                    .setS(item.path(name).path("S").asText())
                                    .build());
                }
                destination
                        .open(table, SimulatedGroups.Kind.TABLE)
                        .items
                        .putIfAbsent(item.at("/leaseKey/S").asText(), lease.build());
            }
            return true;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Map<String, ?> serve(String operation, Map<String, ?> input) {
        return switch (operation) {
            case "DescribeStreamSummary" ->
                Map.of(
                        "StreamDescriptionSummary",
                        Map.of("StreamARN", STREAM, "StreamCreationTimestamp", generation, "RetentionPeriodHours", 24));
            case "ListShards" ->
                Map.of("Shards", shards.stream().map(SimulatedKinesis::describe).toList());
            case "GetShardIterator" -> iterator(input);
            case "GetRecords" -> records(input.get("ShardIterator").toString().split(" ", -1));
            case "Scan" ->
                Map.of(
                        "Items",
                        shards.stream()
                                .filter(shard -> shard.parent < 0
                                        || shards.get(shard.parent).checkpoint.equals(END))
                                .map(shard -> Map.of(
                                        "leaseKey",
                                        Map.of("S", id(shard.number)),
                                        "checkpoint",
                                        Map.of("S", shard.checkpoint)))
                                .toList());
            default -> throw new AssertionError(operation);
        };
    }

    private static Map<String, ?> describe(Shard shard) {
        Map<String, Object> description = new HashMap<>(Map.of(
                "ShardId", id(shard.number),
                "HashKeyRange", Map.of("StartingHashKey", shard.from.toString(), "EndingHashKey", shard.to.toString()),
                "SequenceNumberRange", shard.isClosed ? Map.of("EndingSequenceNumber", "1") : Map.of()));
        if (shard.parent >= 0) {
            description.put("ParentShardId", id(shard.parent));
        }
        return description;
    }

    private Map<String, ?> iterator(Map<String, ?> input) {
        Object start = input.get("StartingSequenceNumber");
        return Map.of(
                "ShardIterator",
                shard(
                                        ShardId.parse(input.get("ShardId").toString())
                                                .number(),
                                        start == null ? generation * NUMBERS : Long.parseLong(start.toString()))
                                .number
                        + " " + (start == null ? generation * NUMBERS : start) + " new");
    }

    private Shard shard(int number, long position) {
        if (number >= shards.size() || position / NUMBERS != generation) {
            throw new MigrationException("Kinesis does not have this shard or sequence number.");
        }
        return shards.get(number);
    }

    /** @param iterator the shard, the first sequence number to read, and whether it was just made */
    private Map<String, ?> records(String[] iterator) {
        if (isIteratorExpired && !iterator[2].equals("new")) {
            isIteratorExpired = false;
            throw new MillraceException(ErrorCode.EXPIRED_ITERATOR, "The iterator has expired.");
        }
        long next = Long.parseLong(iterator[1]);
        Shard shard = shard(Integer.parseInt(iterator[0]), next);
        List<Map<String, ?>> records = new ArrayList<>();
        for (Map.Entry<Long, Entry> record : shard.records.tailMap(next).entrySet()) {
            if (records.isEmpty() || !isPageShort) {
                String name = record.getValue().name;
                records.add(Map.of(
                        "SequenceNumber",
                        record.getKey().toString(),
                        "PartitionKey",
                        name,
                        "Data",
                        Base64.getEncoder().encodeToString(name.getBytes(StandardCharsets.UTF_8)),
                        "ApproximateArrivalTimestamp",
                        record.getValue().arrivalMillis / 1000.0));
                next = record.getKey() + 1;
            }
        }
        isPageShort = false;
        boolean hasMore = shard.records.ceilingKey(next) != null;
        Map<String, Object> page = new HashMap<>(Map.of("Records", records, "MillisBehindLatest", hasMore ? 1000 : 0));
        if (hasMore || !shard.isClosed) {
            page.put("NextShardIterator", shard.number + " " + next + " old");
        }
        return page;
    }

    private static String id(int shard) {
        return new ShardId(shard).toString();
    }

    @Override
    String nameOf(StoredRecord record) {
        return record.partitionKey();
    }

    @Override
    Optional<String> difference(SimulatedSite copy) {
        return copy.records(STREAM).entrySet().stream()
                .filter(record -> shards.stream()
                        .anyMatch(shard -> shard.number != record.getKey().shardNumber()
                                && shard.records.values().stream().anyMatch(it -> it.name.equals(record.getValue()))))
                .map(record -> record.getValue() + " is in another shard")
                .findFirst();
    }
}
