package io.millrace.chaos.container;

import io.millrace.testkit.Await;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/** Follows the controllers' logs to see when one kind of step of any move begins and finishes. */
final class MoveStepWatch implements AutoCloseable {
    private final Pattern line;
    private final List<Closeable> logs;
    private final CompletableFuture<Step> first = new CompletableFuture<>();
    private final Set<Step> finished = ConcurrentHashMap.newKeySet();

    /** @param group the group that commits the step, which is 0 for the metadata */
    record Step(long move, int group) {}

    MoveStepWatch(ContainerCluster cluster, String step) {
        line = Pattern.compile("Move (\\d+) (begins|has finished) the step " + step + " in group (\\d+)");
        logs = cluster.controllers().stream()
                .map(server -> server.follow(this::read))
                .toList();
    }

    private void read(String text) {
        line.matcher(text).results().forEach(found -> {
            Step step = new Step(Long.parseLong(found.group(1)), Integer.parseInt(found.group(3)));
            if (found.group(2).equals("begins")) {
                first.complete(step);
            } else if (first.isDone()) {
                finished.add(step);
            }
        });
    }

    Step awaitBeginning() {
        Await.until("the log line " + line, Duration.ofMinutes(4), Duration.ofMillis(2), first::isDone, () -> "");
        return first.join();
    }

    boolean hasFinished(Step step) {
        return finished.contains(step);
    }

    @Override
    public void close() {
        for (Closeable log : logs) {
            try {
                log.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
