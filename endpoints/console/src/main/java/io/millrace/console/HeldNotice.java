package io.millrace.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.id.ShardId;
import io.millrace.console.records.SearchedShard;
import io.millrace.formats.search.HeldBack;
import io.millrace.proto.api.v1.ListTransactionsRequest;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Tells a viewer about the open transactions at which a search stops. */
final class HeldNotice {

    private HeldNotice() {}

    /**
     * Returns `reason` and `ends`, or empty if no records are held back.
     *
     * @param awaited the `ends` of an earlier notice, to ask only about those records; or a missing node
     */
    static Optional<ObjectNode> of(Viewer viewer, String stream, List<SearchedShard> shards, JsonNode awaited) {
        Map<String, Long> ends = shards.stream()
                .map(shard -> new ShardId(shard.number()).toString())
                .filter(id -> !awaited.isObject() || awaited.has(id))
                .collect(Collectors.toMap(id -> id, id -> awaited.path(id).asLong(Long.MAX_VALUE)));
        HeldBack held = HeldBack.before(viewer.shardCalls(stream), ends);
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
