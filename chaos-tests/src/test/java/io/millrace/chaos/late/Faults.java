package io.millrace.chaos.late;

import io.millrace.chaos.container.ProcessCluster;
import io.millrace.chaos.container.ProcessServer;
import io.millrace.client.MillraceClient;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.cluster.DiskThrottle;
import io.millrace.testkit.cluster.KafkaRequests;
import java.net.URI;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;

/** The faults on the side of the servers. The seed decides which of them meet in a round. For one thread. */
final class Faults {

    static final String RENEWAL = "topic created again";
    static final String LATE_METADATA = "server with late metadata";

    private static final List<Double> THROTTLED_SHARES =
            List.of(0.0, DiskThrottle.SLIGHT, DiskThrottle.SLIGHT, 1.0 / 3);
    private static final int METADATA_VERSION = 12;
    private static final Executor OWN_THREAD = task -> new Thread(task, "faults").start();

    private final ProcessCluster cluster;
    private final Streams streams;
    private final Journal journal;
    private final SplittableRandom random;

    Faults(ProcessCluster cluster, Streams streams, Journal journal, SplittableRandom random) {
        this.cluster = cluster;
        this.streams = streams;
        this.journal = journal;
        this.random = random;
    }

    /** Sets how the disks throttle until the next round. Then stalls up to two servers' metadata, and may renew a topic. */
    void playRound() {
        double share = THROTTLED_SHARES.get(random.nextInt(THROTTLED_SHARES.size()));
        List<Boolean> stalls = List.of(random.nextInt(3) > 0, random.nextInt(3) > 0);
        int stallMillis = random.nextInt(1500, 4000);
        boolean renews = random.nextInt(4) > 0;
        int renewalMillis = random.nextInt(1000);

        ProcessServer leader = cluster.find(ClusterStatusResponse::getControllerLeader);
        List<ProcessServer> others = cluster.nodes().stream()
                .filter(server -> !server.equals(leader))
                .toList();
        List<ProcessServer> late = others.stream()
                .filter(server -> stalls.get(others.indexOf(server)))
                .toList();
        journal.note("Disks throttle %.0f%% of the writes, %s stall for %d ms, and the topic %s."
                .formatted(
                        100 * share,
                        late.stream().map(ProcessServer::id).toList(),
                        stallMillis,
                        renews ? "is renewed" : "stays"));
        cluster.throttle(share);
        Set<Uuid> before = topicIds(leader);
        AtomicReference<CompletableFuture<Void>> renewal =
                new AtomicReference<>(CompletableFuture.completedFuture(null));
        cluster.stalled(late, leader, () -> {
            if (renews) {
                renewal.set(CompletableFuture.runAsync(() -> renew(leader), after(renewalMillis)));
                // The rest of the renewal may need the stalled servers.
                Await.until(
                        "the topic is deleted",
                        () -> renewal.get().isDone() || !topicIds(leader).equals(before));
            }
            CompletableFuture.runAsync(() -> countLate(late, leader), after(stallMillis))
                    .join();
        });
        renewal.get().join();
        BackgroundFailures.assertNone();
    }

    private static Executor after(int millis) {
        return CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, OWN_THREAD);
    }

    private void renew(ProcessServer leader) {
        try (MillraceClient client =
                MillraceClient.builder().endpoint(leader.endpoint()).plaintext().build()) {
            streams.renew(client);
        }
        journal.count(RENEWAL);
    }

    private void countLate(List<ProcessServer> stalled, ProcessServer leader) {
        Set<Uuid> current = topicIds(leader);
        stalled.stream()
                .filter(server -> !topicIds(server).equals(current))
                .forEach(server -> journal.count(LATE_METADATA));
    }

    private static Set<Uuid> topicIds(ProcessServer server) {
        URI address = URI.create("//" + server.kafkaAddress());
        return KafkaRequests.call(
                        new Node(0, address.getHost(), address.getPort()),
                        METADATA_VERSION,
                        List.of(new MetadataRequestData().setTopics(null)),
                        MetadataResponseData.class)
                .get(0)
                .topics()
                .stream()
                .map(MetadataResponseData.MetadataResponseTopic::topicId)
                .collect(Collectors.toSet());
    }
}
