package io.millrace.bench.storage;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.local.LocalServer;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Looks at the metrics and files of one server with one replica group. */
final class StoreProbe {
    private final LocalServer server;
    private final HttpClient http;

    StoreProbe(LocalServer server, HttpClient http) {
        this.server = server;
        this.http = http;
    }

    LocalServer server() {
        return server;
    }

    IoCounts io() throws IOException {
        return IoCounts.ofProcess(server.pid());
    }

    Duration cpu() {
        return ProcessHandle.of(server.pid())
                .flatMap(process -> process.info().totalCpuDuration())
                .orElseThrow();
    }

    /** Returns the value of a metric, without the series of the metadata group. */
    long metric(String name) throws IOException, InterruptedException {
        return get("/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(name + "{") || line.startsWith(name + " "))
                .filter(line -> !line.contains("group=\"metadata\""))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .reduce(Long::sum)
                .orElseThrow(() -> new IOException(server.id() + " has no metric " + name));
    }

    boolean isListening() {
        URI admin = URI.create(server.adminUrl());
        try (Socket socket = new Socket(admin.getHost(), admin.getPort())) {
            return socket.isConnected();
        } catch (IOException starting) {
            requireAlive();
            return false;
        }
    }

    /** Returns 0 while the server is starting. */
    long metricOrZero(String name) throws InterruptedException {
        try {
            return metric(name);
        } catch (IOException starting) {
            requireAlive();
            return 0;
        }
    }

    void requireAlive() {
        if (!server.isAlive()) {
            throw CommandFailure.refused(server.id() + " has ended by itself\n" + server.logTail());
        }
    }

    /** Returns the size of all files in the data directory. A file with several names counts once. */
    long diskBytes() throws IOException {
        Map<Object, Long> sizes = new HashMap<>();
        Files.walkFileTree(server.dataDir(), new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                sizes.put(attributes.fileKey(), attributes.size());
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                if (failure instanceof NoSuchFileException) {
                    return FileVisitResult.CONTINUE;
                }
                throw failure;
            }
        });
        return sizes.values().stream().mapToLong(Long::longValue).sum();
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return http.send(
                HttpRequest.newBuilder(URI.create(server.adminUrl() + path))
                        .timeout(Duration.ofMinutes(1))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }
}
