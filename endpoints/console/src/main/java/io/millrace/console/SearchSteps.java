package io.millrace.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.client.ReadRecord;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.id.ShardId;
import io.millrace.common.record.SequenceNumber;
import io.millrace.console.records.Direction;
import io.millrace.console.records.Found;
import io.millrace.console.records.RecordSearch;
import io.millrace.console.records.SearchStart;
import io.millrace.console.records.SearchedShard;
import io.millrace.console.records.ShardReader;
import io.millrace.console.records.ShardReader.Part;
import io.millrace.formats.search.HeldBack;
import io.millrace.formats.search.JsonFilter;
import io.millrace.formats.search.RecordFilter;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Takes one step of a search, an export or Live. The browser keeps the positions between steps. An instance serves one request. */
final class SearchSteps {

    /** Following more shards than that would ask the servers for as much each second, mostly for nothing. */
    private static final int MAX_FOLLOWED_SHARDS = 64;

    /** The records of one step, and its progress as JSON. */
    record Step(List<ReadRecord> records, ObjectNode json) {}

    private final Viewer viewer;
    private final TimeSource time;
    private final JsonNode request;
    private final TopicLayout topic;
    private final String stream;
    private final Optional<SequenceNumber> sequence;
    private final RecordFilter filter;
    private final List<SearchedShard> shards;
    private final GrpcShardReader reader;
    private final RecordSearch search;

    /**
     * @param request `stream`, `shard` (a number) or `partition`, `offset`, `direction` (`forward`, `backward`), `from` (`oldest`, `end`,
     *     or milliseconds since the epoch), `sequence`, `key`, `text`, `header`, `json`; `positions` and `uid` of the last answer to go
     *     on; `awaited`, the `ends` of a notice of held records, to wait for those first
     */
    SearchSteps(
            Viewer viewer,
            Visible visible,
            TimeSource time,
            JsonNode request,
            TopicLayout topic,
            ViewerFormats formats) {
        this.viewer = viewer;
        this.time = time;
        this.request = request;
        this.topic = topic;
        stream = text("stream");
        sequence = Optional.of(text("sequence").strip())
                .filter(it -> !it.isEmpty())
                .map(SequenceNumber::parse);
        filter = new RecordFilter(
                formats.matcher(text("key")),
                text("text"),
                text("header").isEmpty() ? List.of() : List.of(text("header")),
                JsonFilter.parse(text("json"), time.wallMillis()),
                formats::value);
        shards = chosen(
                Shards.all(visible, stream).stream().map(Shards::searched).toList());
        if (request.has("uid") && !text("uid").equals(topic.uid())) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_NOT_FOUND,
                    "Stream " + stream + " was deleted, and another one has its name now. Search again.");
        }
        reader = new GrpcShardReader(viewer, stream);
        search = new RecordSearch(reader, time, RecordSearch.Budget.DEFAULT);
    }

    /** The step that decides on `held` is the last one of a forward search, and the first one of a backward search. */
    Step next(int limit, Predicate<ReadRecord> wantsMore) {
        boolean isForward = text("direction").equals("forward") || sequence.isPresent();
        Direction direction = isForward ? Direction.FORWARD : Direction.BACKWARD;
        ShardEnds ends = isForward || isFirst() ? ends() : new ShardEnds(Map.of(), HeldBack.NONE);
        Optional<ObjectNode> awaited = ShardEnds.notice(viewer, ends.awaited(request.path("awaited")));
        if (awaited.isPresent()) {
            return new Step(List.of(), Json.object().put("end", "WAITING").set("held", awaited.get()));
        }
        Map<Integer, Long> positions = isFirst() ? begin(direction, ends) : given(direction);
        Found found = search.step(
                shards, direction, positions, isForward ? ends.readable() : Map.of(), filter, limit, wantsMore);
        ObjectNode json = progress(found, found.positions()).set("began", array(positions));
        if (!isForward || found.end() == Found.End.ALL) {
            ShardEnds.notice(viewer, isForward ? ends.unread(found.positions()) : ends.held())
                    .ifPresent(notice -> json.set("held", notice));
        }
        if (isFirst() && (sequence.isPresent() || !text("offset").isEmpty())) {
            addTarget(json, positions, ends);
        }
        return new Step(found.records(), json);
    }

    /** Returns the newest records since the last step, newest first. `leftOut` counts the offsets that it has passed over. */
    Step follow(int limit) {
        if (shards.size() > MAX_FOLLOWED_SHARDS) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The stream has " + shards.size() + " shards, but Live follows at most " + MAX_FOLLOWED_SHARDS
                            + ". Choose a shard or a key.");
        }
        ShardEnds ends = ends();
        Map<Integer, Long> seen = isFirst() ? ends.readable() : given(Direction.FORWARD);
        Map<Integer, Long> newest = new HashMap<>(ends.readable());
        newest.replaceAll((shard, end) -> Math.max(end, seen.getOrDefault(shard, 0L)));
        Found found = search.step(shards, Direction.BACKWARD, newest, seen, filter, limit, record -> true);
        boolean isRepeated = found.end() == Found.End.BUSY && found.lookedAt() == 0;
        ObjectNode json = progress(found, isRepeated ? seen : newest);
        json.put(
                "leftOut",
                isRepeated || found.end() == Found.End.ALL
                        ? 0
                        : found.positions().entrySet().stream()
                                .mapToLong(at -> Math.max(0, at.getValue() - seen.getOrDefault(at.getKey(), 0L)))
                                .sum());
        ShardEnds.notice(viewer, ends.standingAt(seen)).ifPresent(notice -> json.set("held", notice));
        return new Step(found.records(), json);
    }

    private ShardEnds ends() {
        return ShardEnds.ask(viewer, stream, shards, topic.mayHaveKafkaRecords());
    }

    private boolean isFirst() {
        return !request.path("positions").isArray();
    }

    private ObjectNode progress(Found found, Map<Integer, Long> positions) {
        return Json.object()
                .put("end", found.end().name())
                .put("uid", topic.uid())
                .put("lookedAt", found.lookedAt())
                .put("bytes", found.bytes())
                .put("reachedMillis", found.reachedMillis())
                .put("skipped", found.skipped())
                .put("skipReason", found.skipReason())
                .set("positions", array(positions));
    }

    /** Adds the record that the request names as `target`, or says in `missing` whether it is `GONE` or `UNREADABLE` so far. */
    private void addTarget(ObjectNode json, Map<Integer, Long> positions, ShardEnds ends) {
        Optional<SearchedShard> first = shards.stream()
                .filter(shard -> positions.containsKey(shard.number()))
                .findFirst();
        if (first.isEmpty()) {
            json.put("missing", "GONE");
            return;
        }
        int shard = first.get().number();
        long offset = positions.getOrDefault(shard, 0L);
        boolean isKept = sequence.isPresent()
                || topic.position(shard, offset)
                        .filter(it ->
                                it.offset() == Long.parseLong(text("offset").strip()))
                        .isPresent();
        if (isKept && offset >= ends.readable().getOrDefault(shard, 0L)) {
            json.put("missing", "UNREADABLE");
            return;
        }
        ShardReader.Page page =
                reader.read(List.of(new Part(first.get(), offset, 1))).getFirst();
        if (page.records().isEmpty() && page.nextOffset() <= offset && isKept) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "This server's replica of the shard is behind.");
        }
        page.records().stream()
                .map(ReadRecord::sequenceNumber)
                .filter(number -> isKept && number.offset() == offset)
                .findFirst()
                .ifPresentOrElse(number -> json.put("target", number.toString()), () -> json.put("missing", "GONE"));
    }

    private Map<Integer, Long> begin(Direction direction, ShardEnds ends) {
        if (sequence.isPresent()) {
            return Map.of(sequence.get().shardNumber(), sequence.get().offset());
        }
        if (!text("offset").isEmpty()) {
            return topic.starts(viewer, text("partition"), text("offset"));
        }
        SearchStart start = start(text("from"), direction);
        return start.equals(SearchStart.END) ? ends.readable() : search.begin(shards, start);
    }

    private static ArrayNode array(Map<Integer, Long> positions) {
        ArrayNode array = JsonNodeFactory.instance.arrayNode();
        positions.forEach((shard, offset) -> array.add(shard).add(offset));
        return array;
    }

    private String text(String name) {
        return request.path(name).asText("");
    }

    private List<SearchedShard> chosen(List<SearchedShard> all) {
        if (sequence.isPresent()) {
            SequenceNumber number = sequence.get();
            return List.of(
                    all.stream()
                            .filter(shard -> shard.number() == number.shardNumber()
                                    && shard.epochSeconds() == number.epochSeconds())
                            .findFirst()
                            .orElseThrow(
                                    () -> new MillraceException(
                                            ErrorCode.RESOURCE_NOT_FOUND,
                                            "Stream " + stream
                                                    + " does not have this record. Its shard has expired, or it belongs to another stream.")));
        }
        if (!text("partition").isEmpty()) {
            List<Integer> chain = topic.shards(text("partition"));
            return all.stream().filter(shard -> chain.contains(shard.number())).toList();
        }
        String wanted = text("shard").strip();
        if (wanted.isEmpty()) {
            return topic.mayHaveKafkaRecords()
                    ? all
                    : all.stream()
                            .filter(shard -> filter.mayBeIn(shard.range()))
                            .toList();
        }
        return List.of(all.stream()
                .filter(shard -> wanted.equals(String.valueOf(shard.number()))
                        || wanted.equals(new ShardId(shard.number()).toString()))
                .findFirst()
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.RESOURCE_NOT_FOUND,
                        "Stream " + stream + " has no shard '" + QuotedText.shortened(wanted, 40)
                                + "'. A closed shard disappears once its records have expired.")));
    }

    private SearchStart start(String from, Direction direction) {
        return switch (from) {
            case "" -> direction == Direction.FORWARD ? SearchStart.OLDEST : SearchStart.END;
            case "oldest" -> SearchStart.OLDEST;
            case "end" -> SearchStart.END;
            default -> time(from);
        };
    }

    private SearchStart time(String text) {
        long millis;
        try {
            millis = Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new MillraceException(
                    ErrorCode.VALIDATION, "'" + text + "' is not a number of milliseconds since 1970", e);
        }
        if (millis > time.wallMillis()) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The time " + Instant.ofEpochMilli(millis)
                            + " is in the future. Choose an earlier one, or press Live.");
        }
        return millis <= 0 ? SearchStart.OLDEST : SearchStart.time(millis);
    }

    /** Shards that were opened since the last step are read from their beginning. */
    private Map<Integer, Long> given(Direction direction) {
        JsonNode given = request.path("positions");
        Map<Integer, Long> positions = new HashMap<>();
        int newest = -1;
        for (int i = 0; i + 1 < given.size(); i += 2) {
            positions.put(given.get(i).asInt(), Math.max(0, given.get(i + 1).asLong()));
            newest = Math.max(newest, given.get(i).asInt());
        }
        for (SearchedShard shard : shards) {
            if (direction == Direction.FORWARD && shard.number() > newest) {
                positions.put(shard.number(), 0L);
            }
        }
        return positions;
    }
}
