package io.millrace.cli.live;

import com.google.protobuf.TextFormat;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.internal.v1.DiagnoseRequest;
import io.millrace.proto.internal.v1.DiagnoseRequest.Part;
import io.millrace.proto.internal.v1.DiagnoseResponse;
import io.millrace.proto.internal.v1.DiagnosticsServiceGrpc;
import io.millrace.server.config.SafeSettings;
import io.millrace.server.config.ServerConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** Collects the files of a support bundle. It asks all servers at once, and notes what it does not get. One thread. */
final class SupportBundle {
    private static final long TIMEOUT_SECONDS = 8;

    private final ServerConfig config;
    private final Channels channels;
    private final ZipOutputStream archive;
    private final Map<String, String> servers = new TreeMap<>();
    private final List<String> missing = new ArrayList<>();

    SupportBundle(ServerConfig config, Channels channels, ZipOutputStream archive) {
        this.config = config;
        this.channels = channels;
        this.archive = archive;
    }

    /** Learns of the servers from those that respond. Returns their number. */
    int findServers(List<String> endpoints) {
        List<String> asked = new ArrayList<>(endpoints);
        if (asked.isEmpty()) {
            config.cluster()
                    .controllers()
                    .forEach(controller -> servers.put(controller.id().value(), controller.grpcEndpoint()));
            asked.addAll(servers.values());
        }
        List<CompletableFuture<DiagnoseResponse>> calls =
                asked.stream().map(endpoint -> ask(endpoint, Part.SETTINGS)).toList();
        calls.forEach(call -> servers.putAll(call.exceptionally(silent -> DiagnoseResponse.getDefaultInstance())
                .join()
                .getServersMap()));
        if (servers.isEmpty()) {
            asked.forEach(endpoint -> servers.put(endpoint, endpoint));
        }
        return servers.size();
    }

    /** Adds parts of every server under these file names. */
    void add(Map<String, Part> parts) throws IOException {
        NavigableMap<String, CompletableFuture<String>> calls = new TreeMap<>();
        servers.forEach((id, endpoint) -> parts.forEach((name, part) ->
                calls.put(folder(id) + name, ask(endpoint, part).thenApply(DiagnoseResponse::getText))));
        for (var call = calls.pollFirstEntry(); call != null; call = calls.pollFirstEntry()) {
            add(call.getKey(), call.getValue());
        }
    }

    private void add(String name, CompletableFuture<String> text) throws IOException {
        try {
            write(name, text.join());
        } catch (CompletionException e) {
            missing.add(name + ": "
                    + SafeSettings.redact(
                            config, String.valueOf(GrpcErrors.fromStatus(e).getMessage())));
        }
    }

    /** Adds the cluster's status from the first server that can give it. */
    void addStatus() throws IOException {
        CompletableFuture<String> first = new CompletableFuture<>();
        CompletableFuture<?>[] calls = servers.values().stream()
                .map(endpoint -> Reply.<ClusterStatusResponse>to(
                                reply -> AdminServiceGrpc.newStub(channels.to(endpoint))
                                        .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                                        .clusterStatus(ClusterStatusRequest.getDefaultInstance(), reply))
                        .thenApply(status -> first.complete(describe(config, status))))
                .toArray(CompletableFuture<?>[]::new);
        var unused = CompletableFuture.allOf(calls).exceptionally(failure -> {
            first.completeExceptionally(failure);
            return null;
        });
        add("status.txt", first);
    }

    /** Problems and imbalances may both quote the failure of another system. */
    static String describe(ServerConfig config, ClusterStatusResponse status) {
        ClusterStatusResponse.Builder safe = status.toBuilder();
        if (safe.hasLastBackup()) {
            safe.getLastBackupBuilder().setPlace(SafeSettings.OMITTED);
        }
        return TextFormat.printer()
                .printToString(safe.clearProblems()
                        .addAllProblems(redact(config, status.getProblemsList()))
                        .clearImbalances()
                        .addAllImbalances(redact(config, status.getImbalancesList())));
    }

    private static List<String> redact(ServerConfig config, List<String> sentences) {
        return sentences.stream()
                .map(sentence -> SafeSettings.redact(config, sentence))
                .toList();
    }

    /** Adds the list of missing files, and returns it. */
    List<String> finish() throws IOException {
        write("missing.txt", missing.stream().map(line -> line + "\n").collect(Collectors.joining()));
        return missing;
    }

    /** No ID may lead out of the archive. */
    private static String folder(String server) {
        return server.replaceAll("^\\.|[^\\w.-]", "_") + "/";
    }

    private CompletableFuture<DiagnoseResponse> ask(String endpoint, Part part) {
        return Reply.to(reply -> DiagnosticsServiceGrpc.newStub(channels.to(endpoint))
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .diagnose(DiagnoseRequest.newBuilder().setPart(part).build(), reply));
    }

    private void write(String name, String text) throws IOException {
        archive.putNextEntry(new ZipEntry(name));
        archive.write(text.getBytes(StandardCharsets.UTF_8));
        archive.closeEntry();
    }
}
