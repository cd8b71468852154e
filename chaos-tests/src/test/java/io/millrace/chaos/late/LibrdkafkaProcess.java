package io.millrace.chaos.late;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.chaos.answers.Sent;
import io.millrace.chaos.answers.Told;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A Python process that runs one producer of librdkafka after another. For one thread. */
final class LibrdkafkaProcess implements AutoCloseable {

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path log;
    private final Process process;
    private final PrintWriter commands;
    private final BufferedReader reports;
    private final Map<String, CompletableFuture<Told>> untold = new HashMap<>();

    LibrdkafkaProcess(Path log) {
        this.log = log;
        try {
            process = new ProcessBuilder("/usr/bin/python3", "-B", "src/test/python/librdkafka_client.py")
                    .redirectError(log.toFile())
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        commands = new PrintWriter(process.outputWriter(UTF_8), true);
        reports = process.inputReader(UTF_8);
    }

    /** Starts a producer, after the previous one was closed. The settings must not contain spaces. */
    Client.Transactional start(Map<String, Object> shared) {
        Map<String, Object> settings = new HashMap<>(shared);
        // Small batches keep several requests in flight.
        settings.putAll(Map.of("batch.num.messages", 2, "socket.nagle.disable", true));
        if (!call("start " + JSON.valueToTree(settings))) {
            throw new IllegalStateException("librdkafka has rejected its settings; see " + log);
        }
        return new Producer();
    }

    private boolean call(String command) {
        commands.println(command);
        try {
            for (String line = reports.readLine(); line != null; line = reports.readLine()) {
                String[] words = line.split(" ", -1);
                boolean succeeded = Boolean.parseBoolean(words[1]);
                if (words[0].equals("done")) {
                    return succeeded;
                }
                untold.remove(words[0]).complete(succeeded ? Told.ACKNOWLEDGED : Told.IN_DOUBT);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        throw new IllegalStateException("Python has ended; see " + log);
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }

    private final class Producer implements Client.Transactional {

        @Override
        public CompletableFuture<Told> send(Sent record) {
            CompletableFuture<Told> told = new CompletableFuture<>();
            untold.put(String.valueOf(record.id()), told);
            if (!call("send %s %d %s %d".formatted(record.stream(), record.partition(), record.key(), record.id()))) {
                told.complete(Told.REJECTED);
            }
            return told;
        }

        @Override
        public void flush() {
            call("flush");
        }

        @Override
        public boolean init() {
            return call("init");
        }

        @Override
        public boolean begin() {
            return call("begin");
        }

        @Override
        public boolean commit() {
            return call("commit");
        }

        @Override
        public boolean abort() {
            return call("abort");
        }

        @Override
        public void close() {
            call("close");
            untold.clear();
        }
    }
}
