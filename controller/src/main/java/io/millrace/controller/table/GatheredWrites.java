package io.millrace.controller.table;

import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.WriteItemsRequest;
import io.millrace.proto.api.v1.WriteItemsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Writes of lease tables on their way from the server that clients called to the controller that leads, be it another one or this. While one
 * is under way, those that come wait a moment and go on together, since workers renew thousands of leases by a call for each. So do the next
 * ones, for those who are answered together call again together. A caller who is alone never waits. Thread-safe.
 */
final class GatheredWrites {

    /** How long a call waits for others: workers that are answered together take some milliseconds to call again. */
    static final Duration GATHER = Duration.ofMillis(10);

    private static final long MAX_BYTES = 1L << 20;

    private final BiConsumer<WriteItemsRequest, StreamObserver<WriteItemsResponse>> leader;
    private final Consumer<Runnable> afterGathering;
    private List<Call> gathered = new ArrayList<>();
    private int underWay;
    private boolean wereSeveral;

    private record Call(WriteItemsRequest request, StreamObserver<WriteItemsResponse> caller) {}

    /**
     * Nothing is under way.
     *
     * @param leader answers a request; must not block
     * @param afterGathering runs a task when {@link #GATHER} is over
     */
    GatheredWrites(
            BiConsumer<WriteItemsRequest, StreamObserver<WriteItemsResponse>> leader,
            Consumer<Runnable> afterGathering) {
        this.leader = leader;
        this.afterGathering = afterGathering;
    }

    /** Takes a call whose caller this server has let in. */
    void offer(WriteItemsRequest request, StreamObserver<WriteItemsResponse> caller) {
        Call call = new Call(request, caller);
        if (goesAtOnce(call)) {
            send(List.of(call));
        }
    }

    private synchronized boolean goesAtOnce(Call call) {
        if (underWay == 0 && gathered.isEmpty() && !wereSeveral) {
            underWay = 1;
            return true;
        }
        gathered.add(call);
        if (gathered.size() == 1) {
            afterGathering.accept(this::sendGathered);
        }
        return false;
    }

    /** They are of several callers, so this server makes the call. */
    private void sendGathered() {
        List<List<Call>> requests = takeGathered();
        Callers.contextOf(Callers.AS_SERVER).run(() -> requests.forEach(this::send));
    }

    /** Calls that fit into one request each: of one table, and no more than a request may have. */
    private synchronized List<List<Call>> takeGathered() {
        List<List<Call>> requests = new ArrayList<>();
        Map<String, List<Call>> open = new HashMap<>();
        for (Call call : gathered) {
            String table = call.request().getTableName();
            List<Call> calls = open.get(table);
            if (calls == null || !hasRoom(calls, call)) {
                calls = new ArrayList<>();
                open.put(table, calls);
                requests.add(calls);
            }
            calls.add(call);
        }
        wereSeveral = gathered.size() > 1;
        gathered = new ArrayList<>();
        underWay += requests.size();
        return requests;
    }

    private static boolean hasRoom(List<Call> calls, Call next) {
        int writes = next.request().getWritesCount();
        long bytes = next.request().getSerializedSize();
        for (Call call : calls) {
            writes += call.request().getWritesCount();
            bytes += call.request().getSerializedSize();
        }
        return writes <= TableRequests.MAX_WRITES && bytes <= MAX_BYTES;
    }

    private void send(List<Call> calls) {
        WriteItemsRequest.Builder request = calls.get(0).request().toBuilder();
        for (Call call : calls.subList(1, calls.size())) {
            request.addAllWrites(call.request().getWritesList());
        }
        leader.accept(request.build(), new StreamObserver<>() {
            @Override
            public void onNext(WriteItemsResponse response) {
                answer(calls, response);
            }

            @Override
            public void onError(Throwable failure) {
                failed(calls, GrpcErrors.fromStatus(failure));
            }

            @Override
            public void onCompleted() {
                ended();
                calls.forEach(call -> call.caller().onCompleted());
            }
        });
    }

    private static void answer(List<Call> calls, WriteItemsResponse response) {
        int next = 0;
        for (Call call : calls) {
            int end = next + call.request().getWritesCount();
            call.caller()
                    .onNext(WriteItemsResponse.newBuilder()
                            .addAllResults(response.getResultsList().subList(next, end))
                            .build());
            next = end;
        }
    }

    /** One call that cannot be read has the whole request refused: then each goes by itself. */
    private void failed(List<Call> calls, MillraceException reason) {
        ended();
        if (calls.size() > 1 && reason.code() == ErrorCode.VALIDATION) {
            calls.forEach(call -> {
                begun();
                send(List.of(call));
            });
        } else {
            calls.forEach(call -> call.caller().onError(GrpcErrors.toStatus(reason)));
        }
    }

    private synchronized void begun() {
        underWay++;
    }

    private synchronized void ended() {
        underWay--;
    }
}
