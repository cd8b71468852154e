package io.millrace.node.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.node.fake.FakeCluster;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStreamOptions;
import io.millrace.proto.api.v1.PutRecordsEntry;
import io.millrace.proto.api.v1.PutRecordsRequest;
import io.millrace.proto.api.v1.PutToDeliveryRequest;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.testkit.SimulatedEnvironment;
import java.math.BigInteger;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DeliveryPutsTest {

    private final FakeCluster cluster = new FakeCluster(new NodeId("n1"));
    private final DeliveryPuts puts = new DeliveryPuts(cluster, new SimulatedEnvironment(1).random("puts"));

    @BeforeEach
    void define() {
        DeliverySpec.Builder spec = DeliverySpec.newBuilder();
        define("channel", "s", spec);
        define("reading", "s", spec.setDeliveryStream(DeliveryStreamOptions.getDefaultInstance()));
        define("logs", "firehose.logs", spec);
    }

    private void define(String name, String stream, DeliverySpec.Builder spec) {
        cluster.learn(MetadataRecords.definition(DefinitionState.newBuilder()
                .setKind(Deliveries.KIND)
                .setName(name)
                .setVersion(1)
                .setStage(DefinitionStage.DEFINITION_STAGE_ACTIVE)
                .setStreamName(stream)
                .setOwnsStream(stream.startsWith("firehose."))
                .setSpec(spec.build().toByteString())
                .build()));
    }

    private List<String> shards(int records, int bytes) {
        PutRecordsRequest request = puts.read(PutToDeliveryRequest.newBuilder()
                .setDeliveryName("logs")
                .addAllData(Collections.nCopies(records, ByteString.copyFrom(new byte[bytes])))
                .setBatch(true)
                .build());
        assertThat(request.getStreamName()).isEqualTo("firehose.logs");
        return request.getRecordsList().stream()
                .map(PutRecordsEntry::getExplicitHashKey)
                .distinct()
                .toList();
    }

    @Test
    void fewRecordsGoToOneShardAndManyToAll() {
        List<String> first = shards(100, 10);
        assertThat(first).hasSize(1);
        assertThat(shards(100, 10)).isEqualTo(first);
        assertThat(shards(500, 10)).hasSize(3);
        assertThat(shards(16, 256 << 10)).hasSizeGreaterThan(14);
    }

    @Test
    void aShortBurstIsSpreadEvenly() {
        Map<Integer, Long> quarters = shards(16, 256 << 10).stream()
                .collect(Collectors.groupingBy(
                        key -> new BigInteger(key).shiftRight(126).intValue(), Collectors.counting()));
        assertThat(quarters.values()).hasSize(4).allMatch(count -> count >= 3 && count <= 5);
    }

    @Test
    void onlyTheStreamOfDirectPutsIsADeliverysOwn() {
        assertThat(List.of("firehose.logs", "firehose.reading", "firehose.none", "s"))
                .filteredOn(stream -> Deliveries.isOwnStream(cluster.image(), stream))
                .containsExactly("firehose.logs");
    }

    @Test
    void onlyDeliveryStreamsOfTheirOwnTakeRecords() {
        refused("none", ErrorCode.RESOURCE_NOT_FOUND, "Firehose none under account 000000000000 not found.");
        refused("channel", ErrorCode.RESOURCE_NOT_FOUND, "Firehose channel under");
        refused("reading", ErrorCode.INVALID_ARGUMENT, "put the records into stream s");
        assertThatThrownBy(() -> puts.read(PutToDeliveryRequest.newBuilder()
                        .setDeliveryName("logs")
                        .build()))
                .hasMessageContaining("exactly one record, not 0");
    }

    private void refused(String delivery, ErrorCode code, String words) {
        assertThatThrownBy(() -> puts.read(PutToDeliveryRequest.newBuilder()
                        .setDeliveryName(delivery)
                        .addData(ByteString.EMPTY)
                        .build()))
                .isInstanceOfSatisfying(
                        MillraceException.class, it -> assertThat(it.code()).isEqualTo(code))
                .hasMessageContaining(words);
    }

    @Test
    void aDeliveryThatIsBeingDeletedAcceptsNoRecords() {
        define(
                "logs",
                "firehose.logs",
                DeliverySpec.newBuilder()
                        .setDeliveryStream(DeliveryStreamOptions.newBuilder().setDraining(true)));
        assertThatThrownBy(() -> shards(1, 1)).hasMessageContaining("is being deleted");
    }
}
