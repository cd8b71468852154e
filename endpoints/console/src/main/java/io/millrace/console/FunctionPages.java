package io.millrace.console;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.proto.api.v1.FunctionCounts;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.ListFunctionsRequest;
import java.util.Locale;

/** The page that lists the functions, with their counts and what is stalled. */
final class FunctionPages {

    private FunctionPages() {}

    static ObjectNode list(Visible visible) {
        visible.require(FunctionServiceGrpc.getListFunctionsMethod(), ListFunctionsRequest.getDefaultInstance());
        return Json.object().set("functions", Json.array(visible.functions(), function -> row(function, visible)));
    }

    private static ObjectNode row(FunctionInfo function, Visible visible) {
        FunctionCounts counts = function.getCounts();
        ObjectNode json = Json.object()
                .put("name", function.getName())
                .put(
                        "status",
                        function.getStatus().name().replace("FUNCTION_", "").toLowerCase(Locale.ROOT))
                .put("reason", function.getStatusReason())
                .put("stream", function.getSpec().getStreamName())
                .put("bisects", function.getSpec().getBisect())
                .put("queue", function.getSpec().getQueueName());
        json.putObject("counts")
                .put("read", counts.getRead())
                .put("filtered", counts.getFiltered())
                .put("delivered", counts.getDelivered())
                .put("givenUp", counts.getGivenUp())
                .put("expired", counts.getExpired())
                .put("returned", counts.getReturned());
        json.set(
                "stalled",
                Json.array(
                        function.getBlockedList(),
                        source -> Json.object()
                                .put("shard", source.getShardId())
                                .put("server", source.getServer())
                                .put("sinceMillis", source.getSinceMillis())
                                .put("reason", source.getReason())));
        return json.set("may", visible.rights().onFunction(function.getName()));
    }
}
