package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.search.BulkCalls;
import io.millrace.delivery.destination.search.SearchIndex;
import io.millrace.delivery.destination.search.SearchIndex.Rotation;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.http.Endpoint;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Records that become documents, and where they are when they cannot. */
class SearchDeliveryTest {

    private static final SearchIndex INDEX = new SearchIndex("logs", Rotation.MONTH, "", true);

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final MemoryCluster cluster = new MemoryCluster();
    private final TestShard shard = new TestShard(5);

    @BeforeEach
    void connect() {
        shard.calls = cluster;
    }

    private void deliver() {
        deliver(Steps.NONE);
    }

    private void deliver(Steps steps) {
        ShardDelivery delivery =
                shard.hold(environment, TestShard.indexTarget("https://search.example", INDEX), steps, 64 << 20);
        shard.records.forEach(delivery::take);
        delivery.cutEarly();
    }

    private List<JsonNode> failed() throws IOException {
        List<JsonNode> failed = new ArrayList<>();
        for (String line : shard.store.lines("data/")) {
            failed.add(new ObjectMapper().readTree(line));
        }
        return failed;
    }

    @Test
    void eachRecordIsADocumentAndTheBackupHasAll() throws IOException {
        deliver();
        assertThat(cluster.documents.values()).containsExactlyElementsOf(shard.payloads());
        assertThat(cluster.documents.keySet())
                .allMatch(key -> key.startsWith("logs-2026-01/s-"))
                .hasSize(5);
        assertThat(failed()).isEmpty();
        assertThat(shard.store.lines()).isEqualTo(shard.payloads());
        assertThat(shard.store.objects.keySet()).singleElement().asString().startsWith("all/s/2026");
        assertThat(shard.checkpoint).isEqualTo(Mark.of(shard.records.get(4)));
    }

    @Test
    void oneThatIsRefusedIsAloneInTheBucketAndOthersAreTriedAgain() throws IOException {
        shard.records.set(1, TestShard.record(0, 1, "{\"wrong\": \"K\u00f6ln\"}"));
        cluster.busyWith = 1;
        deliver();
        assertThat(cluster.documents).hasSize(3);
        assertThat(shard.checkpoint).isNull();
        cluster.busyWith = 0;
        environment.runFor(Duration.ofSeconds(2));

        assertThat(cluster.documents).hasSize(4);
        assertThat(cluster.tries).isEqualTo(2);
        assertThat(failed()).singleElement().satisfies(line -> {
            assertThat(line.path("errorCode").asText()).isEqualTo("400");
            assertThat(line.path("errorMessage").asText()).isEqualTo("mapper_parsing_exception: it \"says\" so");
            assertThat(line.path("esIndexName").asText()).isEqualTo("logs-2026-01");
            assertThat(line.path("esDocumentId").asText()).startsWith("s-").endsWith("-1-0");
            assertThat(line.path("attemptsMade").asInt()).isEqualTo(1);
            assertThat(line.path("rawData").binaryValue())
                    .isEqualTo(shard.records.get(1).data());
        });
        assertThat(shard.count("millrace_delivery_records_total")).isEqualTo(4);
        assertThat(shard.count("millrace_delivery_failed_records_total")).isEqualTo(1);
    }

    @Test
    void aRangeThatAnOldVersionPreparedWithoutACopyIsIndexedOnce() throws IOException {
        shard.records.set(1, TestShard.record(0, 1, "{\"wrong\": 1}"));
        deliver(() -> {
            if (shard.prepared != null && shard.prepared.plan().staging() != null) {
                throw new IllegalStateException("the server has crashed");
            }
        });
        shard.unstage();
        deliver();

        assertThat(cluster.tries).isEqualTo(2);
        assertThat(cluster.documents).hasSize(4);
        assertThat(failed()).hasSize(1);
        assertThat(shard.unread()).isEmpty();
    }

    @Test
    void afterTheDeliverysTimeoutTheBucketHasWhatIsLeft() throws IOException {
        cluster.status = 503;
        deliver();
        environment.runFor(Duration.ofSeconds(299));
        assertThat(failed()).isEmpty();
        environment.runFor(Duration.ofSeconds(1));
        assertThat(failed())
                .hasSize(5)
                .allMatch(line -> line.path("attemptsMade").asInt() == cluster.tries);
        assertThat(shard.checkpoint).isNotNull();
    }

    @Test
    void aClusterThatLetsNobodyInIsNoticedBeforeTheDeliveryBegins() {
        Endpoint endpoint = Endpoint.of(BulkCalls.url("https://search.example"));
        cluster.status = 400; // there are no documents in the request
        BulkCalls.check(cluster, endpoint);
        cluster.status = 401;
        assertThatThrownBy(() -> BulkCalls.check(cluster, endpoint))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("correct the user and the access key");
        cluster.status = 404;
        assertThatThrownBy(() -> BulkCalls.check(cluster, endpoint)).hasMessageContaining("correct the URL");
    }

    /** Such as one with a type, which newer clusters do not take. */
    @Test
    void aWrongRequestIsNotMadeAgain() throws IOException {
        cluster.status = 400;
        deliver();
        assertThat(cluster.tries).isEqualTo(1);
        assertThat(failed()).hasSize(5);
    }
}
