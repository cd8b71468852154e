package io.millrace.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.id.ShardId;
import io.millrace.common.record.SequenceNumber;
import io.millrace.console.records.SearchedShard;
import io.millrace.formats.search.HeldBack;
import io.millrace.formats.search.ShardCalls;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.GetShardIteratorResponse;
import io.millrace.proto.api.v1.ListTransactionsRequest;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * How far some shards could be read at one moment, and which open transactions held back the rest. A search that asks before its
 * last step knows whether that step has seen everything; afterward, a transaction may have ended in between.
 *
 * @param readable the offset behind the last readable record, by shard number
 */
record ShardEnds(Map<Integer, Long> readable, HeldBack held) {

    /** @param mayHaveTransactions false saves the search for the end of a shard whose server does not report it */
    static ShardEnds ask(Viewer viewer, String stream, List<SearchedShard> shards, boolean mayHaveTransactions) {
        List<GetShardIteratorRequest> requests = shards.stream()
                .map(shard -> ShardCalls.latestOf(stream, id(shard.number())))
                .toList();
        List<GetShardIteratorResponse> responses =
                viewer.callAll(StreamServiceGrpc.getGetShardIteratorMethod(), requests);
        Map<Integer, Long> readable = new HashMap<>();
        Map<GetShardIteratorRequest, GetShardIteratorResponse> fetched = new HashMap<>();
        for (int i = 0; i < shards.size(); i++) {
            readable.put(
                    shards.get(i).number(),
                    SequenceNumber.parse(responses.get(i).getSequenceNumber()).offset());
            fetched.put(requests.get(i), responses.get(i));
        }
        // HeldBack asks for one shard after the other, so it gets these responses first.
        ShardCalls calls = viewer.shardCalls(stream);
        ShardCalls prefetched = new ShardCalls(
                stream,
                request -> Optional.ofNullable(fetched.remove(request))
                        .orElseGet(() -> calls.iterators().apply(request)),
                calls.records());
        return new ShardEnds(
                readable,
                mayHaveTransactions
                        ? HeldBack.in(
                                prefetched,
                                requests.stream()
                                        .map(GetShardIteratorRequest::getShardId)
                                        .toList())
                        : HeldBack.NONE);
    }

    private static String id(int shard) {
        return new ShardId(shard).toString();
    }

    /** Returns what is held back of the records before the `ends` of an earlier notice. */
    HeldBack awaited(JsonNode ends) {
        return heldIf(range -> range.from() < ends.path(range.shardId()).asLong(0));
    }

    /** Returns what was held back of the records that a forward search has not reached. */
    HeldBack unread(Map<Integer, Long> positions) {
        return heldIf(
                range -> positions.getOrDefault(ShardId.parse(range.shardId()).number(), Long.MAX_VALUE) < range.end());
    }

    /** Returns what is held back in the shards whose readable records still end at these positions. */
    HeldBack standingAt(Map<Integer, Long> positions) {
        return heldIf(
                range -> positions.getOrDefault(ShardId.parse(range.shardId()).number(), 0L) == range.from());
    }

    private HeldBack heldIf(Predicate<HeldBack.Range> isWanted) {
        return new HeldBack(held.shards().stream().filter(isWanted).toList());
    }

    /** Returns `reason` and `ends`, or empty if no records are held back. */
    static Optional<ObjectNode> notice(Viewer viewer, HeldBack held) {
        if (held.isEmpty()) {
            return Optional.empty();
        }
        ObjectNode json = Json.object().put("reason", describe(viewer, held));
        held.ends().forEach(json.putObject("ends")::put);
        return Optional.of(json);
    }

    static String describe(Viewer viewer, HeldBack held) {
        ListTransactionsRequest.Builder request = ListTransactionsRequest.newBuilder();
        held.shards().forEach(range -> range.producerId().ifPresent(request::addProducerIds));
        return held.describe(() -> !viewer.may(TransactionServiceGrpc.getListTransactionsMethod(), request.build())
                ? Map.of()
                : viewer
                        .call(TransactionServiceGrpc.getListTransactionsMethod(), request.build())
                        .getTransactionsList()
                        .stream()
                        .collect(Collectors.toMap(
                                it -> it.getProducerId(), it -> it.getTransactionalId(), (a, b) -> a)));
    }
}
