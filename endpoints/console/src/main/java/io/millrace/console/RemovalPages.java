package io.millrace.console;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.erasure.KeyHashes;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.api.v1.ErasureLedgerServiceGrpc;
import io.millrace.proto.api.v1.ListDeletedStreamsRequest;
import io.millrace.proto.api.v1.ListDeletedStreamsResponse;
import io.millrace.proto.api.v1.ListErasuresRequest;
import io.millrace.proto.api.v1.ListErasuresResponse;
import io.millrace.proto.api.v1.OperationsServiceGrpc;
import io.millrace.proto.api.v1.StreamSummary;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/** What removes records or keeps them from being removed: grace periods, holds, erasures and deleted streams. */
final class RemovalPages {

    private static final int MAX_ERASURES = 50;

    private RemovalPages() {}

    /** Adds to the page of a stream what a deletion would keep, a pending change of its limits, and its holds. */
    static void addTo(ObjectNode json, Visible visible, StreamSummary stream) {
        json.put("uid", Long.toUnsignedString(stream.getStreamUid()));
        if (stream.hasKeptAfterDeletionMillis()) {
            json.put("keptMillis", stream.getKeptAfterDeletionMillis());
        }
        if (stream.getGraceEndMillis() > 0) {
            ObjectNode grace = json.putObject("grace").put("endMillis", stream.getGraceEndMillis());
            stream.getFormerConfigsMap().forEach(grace.putObject("undo")::put);
        }
        json.put("holdsRejectWrites", stream.getHoldsRejectWrites());
        json.set(
                "holds",
                Json.array(
                        stream.getHoldsList(),
                        hold -> Json.object()
                                .put("holder", hold.getHolder())
                                .put("released", hold.getReleased())
                                .put("records", hold.getHeldRecords())
                                .put(
                                        "may",
                                        visible.rights()
                                                .onHold(
                                                        stream.getStreamName(),
                                                        hold.getHolder(),
                                                        !hold.getReleased()))));
    }

    /** Returns the deleted streams whose names contain a text, the latest deletion first. */
    static ObjectNode deleted(Visible visible, String text, int most) {
        List<ListDeletedStreamsResponse.Entry> all = visible.look(
                        OperationsServiceGrpc.getListDeletedStreamsMethod(),
                        ListDeletedStreamsRequest.getDefaultInstance())
                .getStreamsList();
        List<ListDeletedStreamsResponse.Entry> matching = all.reversed().stream()
                .filter(stream ->
                        stream.getStreamName().toLowerCase(Locale.ROOT).contains(text.toLowerCase(Locale.ROOT)))
                .toList();
        ObjectNode json = Json.object().put("all", all.size()).put("matching", matching.size());
        return json.set("streams", Json.array(matching.stream().limit(most).toList(), stream -> row(stream, visible)));
    }

    private static ObjectNode row(ListDeletedStreamsResponse.Entry stream, Visible visible) {
        String uid = Long.toUnsignedString(stream.getStreamUid());
        return Json.object()
                .put("name", stream.getStreamName())
                .put("uid", uid)
                .put("shards", stream.getOpenShards())
                .put("deletedMillis", stream.getDeletedMillis())
                .put("purgeMillis", stream.getPurgeMillis())
                .set("may", visible.rights().onDeletedStream(stream.getStreamName(), uid));
    }

    /** Returns the latest erasures of a stream, without the salts and hashes with which one could test a guess of their keys. */
    static ObjectNode erasures(Visible visible, String stream) {
        ListErasuresRequest.Builder request = ListErasuresRequest.newBuilder().setStreamName(stream);
        Deque<ObjectNode> latest = new ArrayDeque<>();
        int all = 0;
        ListErasuresResponse page;
        do {
            page = visible.look(ErasureLedgerServiceGrpc.getListErasuresMethod(), request.build());
            for (ErasureEntry entry : page.getEntriesList()) {
                all++;
                request.setAfterNumber(entry.getNumber());
                latest.addFirst(erasure(entry, page));
                if (latest.size() > MAX_ERASURES) {
                    latest.removeLast();
                }
            }
        } while (page.getMore());
        ObjectNode json = Json.object().put("all", all).put("hasLedger", page.getHasLedger());
        return json.set("erasures", Json.array(List.copyOf(latest), Function.identity()));
    }

    private static ObjectNode erasure(ErasureEntry entry, ListErasuresResponse page) {
        return Json.object()
                .put("number", entry.getNumber())
                .put("millis", entry.getErasure().getRecordedMillis())
                .put("keys", KeyHashes.count(entry.getErasure()))
                .put("state", entry.getState().name())
                .put(
                        "mirrorsBehind",
                        page.getFollowersList().stream()
                                .filter(mirror -> mirror.getApplied() < entry.getNeededNumber())
                                .count());
    }
}
