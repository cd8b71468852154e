package io.millrace.chaos;

import io.millrace.testkit.Await;
import io.millrace.testkit.QueueHistory;
import io.millrace.testkit.cluster.ProductJvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** The processes of {@link QueueWorkerMain} that serve one queue. For the test's thread. */
final class QueueWorkers implements AutoCloseable {

    private final ClusterUnderTest cluster;
    private final String queue;
    private final int workersPerProcess;
    private final Path directory;
    private final Deque<Process> running = new ArrayDeque<>();
    private final List<Path> files = new ArrayList<>();

    QueueWorkers(ClusterUnderTest cluster, String queue, int processes, int workersPerProcess, Path directory)
            throws IOException {
        this.cluster = cluster;
        this.queue = queue;
        this.workersPerProcess = workersPerProcess;
        this.directory = directory;
        for (int i = 0; i < processes; i++) {
            start();
        }
    }

    /** Kills the oldest process with SIGKILL once it has done some work, and starts another. */
    void killOne() throws IOException {
        Path file = files.get(files.size() - running.size());
        Await.until("a worker has received messages", () -> file.toFile().length() > 0);
        running.removeFirst().destroyForcibly().onExit().join();
        start();
    }

    /** Returns what all workers have written. The last line of a killed process may be incomplete. */
    List<QueueHistory.Delivery> deliveries() throws IOException {
        List<QueueHistory.Delivery> deliveries = new ArrayList<>();
        for (Path file : files) {
            String text = Files.exists(file) ? Files.readString(file) : "";
            text.substring(0, text.lastIndexOf('\n') + 1)
                    .lines()
                    .map(QueueHistory.Delivery::parse)
                    .forEach(deliveries::add);
        }
        return deliveries;
    }

    @Override
    public void close() {
        running.forEach(process -> process.destroyForcibly().onExit().join());
    }

    private void start() throws IOException {
        Path file = directory.resolve(queue + "-" + files.size());
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx128m"));
        command.addAll(ProductJvm.optionsWithTests());
        command.addAll(List.of(
                QueueWorkerMain.class.getName(),
                String.join(",", cluster.endpoints()),
                queue,
                String.valueOf(workersPerProcess),
                file.toString()));
        files.add(file);
        running.addLast(new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(new File(file + ".log"))
                .start());
    }
}
