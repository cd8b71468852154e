package io.millrace.bench;

import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.TimeUnit;

/**
 * What the servers of a cluster did for a while.
 *
 * @param logEntries entries in the metadata log
 * @param cpuSeconds CPU time of all servers
 */
record ServerWork(long logEntries, double cpuSeconds) {

    private static final String LOG_INDEX = "millrace_raft_applied_index{group=\"metadata\"";

    /** Lets the time pass and measures. */
    static ServerWork during(int seconds, LocalCluster cluster) throws InterruptedException, IOException {
        HttpClient http = HttpClient.newHttpClient();
        long entries = logIndex(http, cluster);
        double cpu = cpuSeconds(cluster);
        TimeUnit.SECONDS.sleep(seconds);
        double cpuAfter = cpuSeconds(cluster);
        return new ServerWork(logIndex(http, cluster) - entries, cpuAfter - cpu);
    }

    private static double cpuSeconds(LocalCluster cluster) {
        return Usage.now(cluster.servers().stream().map(LocalServer::pid).toList())
                .serverCpuSeconds();
    }

    /** Highest index of the metadata log on any server, from its metrics. */
    private static long logIndex(HttpClient http, LocalCluster cluster) throws IOException, InterruptedException {
        long highest = 0;
        for (LocalServer server : cluster.servers()) {
            String page = http.send(
                            HttpRequest.newBuilder(URI.create(server.adminUrl() + "/metrics"))
                                    .build(),
                            HttpResponse.BodyHandlers.ofString())
                    .body();
            highest = Math.max(
                    highest,
                    page.lines()
                            .filter(line -> line.startsWith(LOG_INDEX))
                            .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                            .max()
                            .orElseThrow(() -> new IOException("no metric " + LOG_INDEX)));
        }
        return highest;
    }
}
