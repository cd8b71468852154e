package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.memory.MemoryLimit;
import io.millrace.controller.memory.MetadataBudget;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.TableServiceGrpc;
import io.millrace.proto.api.v1.WriteItemsRequest;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.RegistryCommand;
import io.millrace.proto.storage.v1.RegistryRecord;
import io.millrace.proto.storage.v1.StoredSchema;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When the metadata has filled its share of the heap, it stops growing, and what exists keeps working. */
class MetadataBudgetTest {

    private static final String ADVICE = "a heap of at least 1 GiB";

    @TempDir
    private Path directory;

    private ControllerCluster cluster;
    private Applications apps;

    @AfterEach
    void stop() {
        cluster.close();
    }

    @BeforeEach
    void fill() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED).ready();
        apps = new Applications(cluster);
        apps.createStream("large", 1000);
        apps.createStream("s", 2);
        apps.commit("kafka", "s", 1, 5);
        apps.startWorker("sdk", "s");
        createTable("leases");
        cluster.memory = new MemoryLimit(1 << 20, Optional.empty());
        cluster.pass(MetadataBudget.INTERVAL);
    }

    private TableServiceGrpc.TableServiceBlockingStub tables() {
        return TableServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")));
    }

    private void createTable(String name) {
        var unused = tables().createTable(CreateTableRequest.newBuilder()
                .setTableName(name)
                .setKeyAttribute("key")
                .build());
    }

    private void propose(MetadataEntry command) {
        cluster.controllers.get(0).backend().propose(command).join();
    }

    private static ItemWrite put(String key) {
        return ItemWrite.newBuilder()
                .setPut(Attributes.newBuilder()
                        .putValues("key", AttributeValue.newBuilder().setS(key).build()))
                .build();
    }

    @Test
    void growthIsRejectedWithTheHeapThatIsNeeded() {
        for (Runnable growth : List.<Runnable>of(
                () -> apps.createStream("new", 1),
                () -> createTable("more"),
                () -> propose(MetadataCommands.tagStream("s", "", Map.of("team", "a"))),
                () -> propose(MetadataCommands.putIdentityPolicy("large", " ".repeat(10_000))),
                () -> propose(MetadataEntry.newBuilder()
                        .setRegistry(RegistryCommand.newBuilder()
                                .addRecords(RegistryRecord.newBuilder()
                                        .setSchema(StoredSchema.newBuilder().setId(1))))
                        .build()),
                () -> apps.work("new", "worker", "s", Duration.ofSeconds(10)).getNow(null),
                () -> apps.work("sdk", "other", "large", Duration.ofSeconds(10)).getNow(null))) {
            assertThatThrownBy(growth::run).hasMessageContaining(ADVICE);
        }
        assertThat(List.of(
                        apps.commit("new", "s", 1, 0).getError().getMessage(),
                        apps.commitInTransaction("new", "s").getError().getMessage(),
                        apps.kafka()
                                .consumerHeartbeat(Applications.joining("new", "m", "s"))
                                .getError()
                                .getMessage(),
                        apps.kafka()
                                .shareHeartbeat(Applications.joining("new", "m", "s"))
                                .getError()
                                .getMessage(),
                        apps.kafka()
                                .configureKafkaGroup(ConfigureKafkaGroupRequest.newBuilder()
                                        .setGroupName("new")
                                        .putSet("share.auto.offset.reset", "earliest")
                                        .build())
                                .getError()
                                .getMessage()))
                .allSatisfy(error -> assertThat(error).contains(ADVICE));
        assertThat(cluster.status(1).getImbalancesList()).anyMatch(text -> text.contains(ADVICE));
    }

    @Test
    void whatExistsKeepsWorking() {
        assertThat(apps.commit("kafka", "s", 2, 6).getResultsList())
                .as("the second partition had no offset")
                .containsExactly("NONE", "NONE");
        assertThat(apps.state()
                        .kafkaGroups()
                        .group("kafka")
                        .orElseThrow()
                        .offsets()
                        .values())
                .extracting(KafkaOffsetState::getOffset)
                .containsExactly(6L, 6L);
        assertThat(apps.commitInTransaction("kafka", "large").getResultsList())
                .as("Flink and Kafka Streams use new transactional IDs while they run")
                .containsExactly("NONE");
        assertThat(apps.kafka()
                        .consumerHeartbeat(Applications.joining("kafka", "m", "s"))
                        .hasError())
                .isFalse();
        assertThat(apps.work("sdk", "restarted", "s", Duration.ofSeconds(20))).isNotDone();
        propose(MetadataCommands.registerConsumer("s", "reader", Map.of()));
        propose(MetadataCommands.putPolicy("s", "", "{}"));
        propose(MetadataCommands.updateShardCount("s", 3));
        ShardInfo hot = cluster.controllers.get(0).image().stream("large")
                .orElseThrow()
                .allShards()
                .iterator()
                .next();
        propose(MetadataCommands.splitShard("large", hot.id(), hot.range().middle()));
        propose(MetadataCommands.putIdentityPolicy("deny", "{}"));
        var unused = tables().writeItems(WriteItemsRequest.newBuilder()
                .setTableName("leases")
                .addWrites(put("k".repeat(600)))
                .build());
        assertThat(apps.state().tables().table("leases").orElseThrow().items()).hasSize(1);
    }

    @Test
    void aHeapThatIsLargeEnoughIsNotBlamed() {
        cluster.memory = new MemoryLimit(1 << 30, Optional.of(1024L));

        assertThatThrownBy(() -> apps.createStream("new", 1)).hasMessageEndingWith("or remove that setting.");
    }

    @Test
    void aDeletionMakesRoomAndANewLeaderKnowsTheLimit() {
        cluster.logs.lead(ControllerCluster.controller(2));
        assertThatThrownBy(() -> apps.createStream("new", 1)).hasMessageContaining(ADVICE);
        cluster.logs.lead(ControllerCluster.controller(1));

        propose(MetadataCommands.deleteStream("large", false));
        cluster.pass(MetadataBudget.INTERVAL);

        apps.createStream("new", 1);
        assertThat(cluster.findings(1)).doesNotContainKey("warning metadata-memory");
    }
}
