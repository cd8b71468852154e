package io.millrace.chaos.container;

import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Records about once a second whether the cluster calls itself healthy. */
final class StatusWatch implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final ClientThreads threads = new ClientThreads();
    private final List<Recorder> recorders;

    StatusWatch(HistoryCluster cluster, List<Recorder> recorders) {
        this.recorders = recorders;
        threads.start("status-watch", () -> {
            while (threads.goOnAfter(INTERVAL.toMillis())) {
                record(problem(cluster));
            }
        });
    }

    private static Optional<String> problem(HistoryCluster cluster) {
        String failure = "no server was asked";
        for (HistoryCluster.Node node : cluster.nodes()) {
            try {
                return node.probe().status(INTERVAL).getProblemsList().stream().findFirst();
            } catch (StatusRuntimeException e) {
                failure = e.getMessage();
            }
        }
        return Optional.of(failure);
    }

    private void record(Optional<String> problem) {
        recorders.forEach(recorder -> recorder.status(problem));
    }

    @Override
    public void close() {
        threads.stop();
        record(Optional.of("the status is no longer read"));
    }
}
