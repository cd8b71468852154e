package io.millrace.node.api;

import io.grpc.stub.ServerCallStreamObserver;
import io.millrace.common.concurrent.Signals;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.StreamMap;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** One watcher of a stream's shard map. Signals are counted; the work they cause runs one at a time on the executor. */
final class MapWatch {

    private final StreamMaps maps;
    private final String stream;
    private final long streamUid;
    private final StreamMaps.Form form;
    private final ServerCallStreamObserver<StreamMap> observer;
    private final Executor executor;

    /** No work before {@link #start}. */
    private final Signals signals = Signals.working();

    /** Only within the work. */
    private @Nullable MapState sent;

    private boolean ended;

    MapWatch(
            StreamMaps maps,
            String stream,
            long streamUid,
            StreamMaps.Form form,
            ServerCallStreamObserver<StreamMap> observer,
            CallHandlers handlers,
            Executor executor) {
        this.maps = maps;
        this.stream = stream;
        this.streamUid = streamUid;
        this.form = form;
        this.observer = observer;
        this.executor = executor;
        handlers.onReady(this::signal);
        handlers.onCancel(this::signal);
    }

    String stream() {
        return stream;
    }

    /** Sends the map; call it once, when the watch is known to the maps, so that they can forget it again. */
    void start() {
        schedule();
    }

    void signal() {
        if (signals.signal()) {
            schedule();
        }
    }

    /** The caller holds the right to work, so it may end the call itself if the queue is full. */
    private void schedule() {
        try {
            executor.execute(this::work);
        } catch (MillraceException overloaded) {
            if (!ended) {
                end();
                observer.onError(GrpcErrors.toStatus(overloaded));
            }
        }
    }

    private void work() {
        int seen = signals.pending();
        if (!ended && (observer.isCancelled() || observer.isReady())) {
            send();
        }
        if (!signals.answer(seen)) {
            schedule();
        }
    }

    @SuppressWarnings("ReferenceEquality") // an unchanged map is the same instance
    private void send() {
        try {
            MapState latest = observer.isCancelled() ? null : maps.current(stream, streamUid);
            MapState before = sent;
            if (latest == null) {
                end();
            } else if (latest != before) {
                List<StreamMap> messages =
                        before == null || form == StreamMaps.Form.WHOLE ? latest.whole() : latest.since(before);
                if (!messages.isEmpty()) {
                    sent = latest;
                    messages.forEach(observer::onNext);
                }
            }
        } catch (RuntimeException e) {
            end();
            observer.onError(GrpcErrors.toStatus(e));
        }
    }

    private void end() {
        ended = true;
        maps.ended(this);
    }
}
