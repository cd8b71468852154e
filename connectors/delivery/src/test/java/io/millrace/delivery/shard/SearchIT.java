package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.delivery.destination.search.SearchIndex;
import io.millrace.delivery.destination.search.SearchIndex.Rotation;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.http.AllowedHost;
import io.millrace.workers.http.AllowedHosts;
import io.millrace.workers.http.EndpointCaller;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Records that go into a real OpenSearch: wherever a worker dies, there are as many documents as records. */
class SearchIT {

    /** Before and after each call: prepare, the request, prepare, the object with the refused record, the backup, the checkpoint. */
    private static final int STEPS = 12;

    @TempDir
    Path directory;

    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    private static void deliver(TestShard shard, Target target, Steps steps) {
        ShardDelivery delivery = shard.hold(new SimulatedEnvironment(1), target, steps, 64 << 20);
        shard.unread().forEach(delivery::take);
        delivery.cutEarly();
    }

    @Test
    void thereAreAsManyDocumentsAsRecordsWhereverAWorkerDies() {
        try (SearchCluster cluster = new SearchCluster(directory);
                SystemEnvironment environment = new SystemEnvironment();
                EndpointCaller caller = new EndpointCaller(
                        new AllowedHosts(List.of(AllowedHost.parse("http://127.0.0.1:*"))),
                        SystemDefaultDnsResolver.INSTANCE,
                        environment.timers(),
                        EndpointCaller.LONGEST_REQUEST,
                        4)) {
            int killed = 0;
            for (int step = 1; step <= STEPS; step++) {
                String name = "orders-" + step;
                JsonNode made =
                        cluster.ask("PUT", "/" + name, "{\"mappings\":{\"properties\":{\"n\":{\"type\":\"long\"}}}}");
                assertThat(made.path("acknowledged").asBoolean()).isTrue();
                TestShard shard = new TestShard(30);
                shard.calls = caller;
                shard.records.set(7, TestShard.record(2, 1, "{\"n\": \"seven\"}"));
                Target target = TestShard.indexTarget(cluster.url(), new SearchIndex(name, Rotation.NONE, "", true));
                target.output().recipient().orElseThrow().check(caller);
                killed += killedAt(step, shard, target);
                deliver(shard, target, Steps.NONE);
                check(cluster, name, shard);
            }
            assertThat(killed).isEqualTo(STEPS);
        }
    }

    private static int killedAt(int step, TestShard shard, Target target) {
        int[] steps = {0};
        try {
            deliver(shard, target, () -> {
                if (++steps[0] >= step) {
                    throw new Killed();
                }
            });
            return 0;
        } catch (Killed e) {
            return 1;
        }
    }

    private static void check(SearchCluster cluster, String index, TestShard shard) {
        JsonNode unused = cluster.ask("POST", "/" + index + "/_refresh", "");
        List<Integer> numbers = new ArrayList<>();
        cluster.ask("GET", "/" + index + "/_search?size=100&sort=n", "{}")
                .at("/hits/hits")
                .forEach(hit -> numbers.add(hit.at("/_source/n").asInt()));
        assertThat(numbers)
                .as(index)
                .isEqualTo(IntStream.range(0, 30).filter(n -> n != 7).boxed().toList());
        assertThat(shard.store.objects.keySet().stream().filter(key -> key.startsWith("data/")))
                .hasSize(1);
        assertThat(shard.store.lines())
                .as("the document that was refused, and all in the backup")
                .hasSize(31)
                .filteredOn(line -> line.contains("failed to parse field [n]"))
                .hasSize(1);
        assertThat(shard.prepared).isNull();
    }
}
