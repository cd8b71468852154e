package io.millrace.mirror.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.DescribeGroupRequest;
import io.millrace.proto.api.v1.DescribeGroupResponse;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsResponse;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.ListGroupsRequest;
import io.millrace.proto.api.v1.ListGroupsResponse;
import io.millrace.proto.api.v1.ReadItemsRequest;
import io.millrace.proto.api.v1.ReadItemsResponse;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.WriteItemsRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Mirrors with more partitions and groups than a test can give a real cluster. No group is ever seen running. */
class CopiedPositionsTest {

    private static final int PARTITIONS = 5000;
    private static final int MAX_ITEM_BYTES = 16 * 1024;
    private static final StreamLayout COPY =
            copy("s").toBuilder().putAllIdlePartitions(offsets(PARTITIONS, 100)).build();

    private final Cluster source = new Cluster();
    private final Cluster standby = new Cluster();

    @Test
    void theOffsetsOfManyPartitionsFollowTheSourceUntilTheStandbyCommitsOne() {
        CopiedPositions.trackNew(standby.site, COPY);
        for (long offset = 1; offset <= 5; offset++) {
            source.groups.put("g", offsets(PARTITIONS, offset));
            assertThat(pass()).isEmpty();
            assertThat(standby.groups).isEqualTo(source.groups);
        }

        standby.offsets("g").put(4321, 0L);

        assertThat(pass()).containsOnlyKeys("s").extractingByKey("s").asString().contains("has run in this cluster");
        assertThat(standby.offsets("g")).containsEntry(4321, 0L);

        source.groups.clear();
        standby.groups.clear();
        IntStream.range(0, 2).forEach(i -> pass());
        assertThat(standby.items).containsOnlyKeys("s");
    }

    @Test
    void aFormerSourceAdoptsTheOffsetsOfManyPartitionsOnce() {
        standby.groups.put("g", offsets(PARTITIONS, 1));
        assertThat(pass()).isEmpty();
        source.groups.put("g", offsets(PARTITIONS, 2));
        assertThat(pass()).isEmpty();
        assertThat(standby.offsets("g")).isEqualTo(source.offsets("g"));

        standby.offsets("g").put(4321, 0L);

        assertThat(pass()).containsOnlyKeys("s");
        assertThat(standby.offsets("g")).containsEntry(4321, 0L);
    }

    @Test
    void aGroupWithoutRoomIsNamedAndKeepsItsOffsetsUntilOtherCopiesAreDeleted() {
        CopiedPositions.trackNew(standby.site, COPY);
        source.groups.put("known", offsets(1, 1));
        assertThat(pass()).isEmpty();
        for (int i = 0; i < CopiedPositions.MAX_ITEMS; i++) {
            standby.streams.put("other" + i, copy("other" + i));
            CopiedPositions.trackNew(standby.site, copy("other" + i));
        }
        Stream.of("known", "late").forEach(group -> source.groups.put(group, offsets(1, 9)));
        standby.groups.put("late", offsets(1, 2));

        assertThat(pass()).extractingByKey("s").asString().contains("group late", "at most 2500");
        assertThat(standby.groups).isEqualTo(Map.of("known", offsets(1, 9), "late", offsets(1, 2)));
        CopiedPositions forced = new CopiedPositions(standby.site, standby.site.groups());
        assertThat(forced.mayHaveNamesake("late", COPY) && forced.hasOwn("late", COPY))
                .isTrue();

        standby.groups.remove("late");
        standby.streams.keySet().retainAll(List.of("s", "other7"));

        assertThat(pass()).isEmpty();
        assertThat(standby.groups).isEqualTo(source.groups);
        assertThat(standby.items).containsOnlyKeys("s", "s known", "s late", "other7");
    }

    private Map<String, String> pass() {
        List<StreamState> copies = List.of(new StreamState(COPY, Map.of(), Map.of()));
        return new Positions(source.site, standby.site, Map.of(), copies, false)
                .store(copies, new GroupConfigMirror(source.calls, standby.calls), notice -> {});
    }

    private static StreamLayout copy(String name) {
        return StreamLayout.newBuilder()
                .setStreamName(name)
                .setOwner("mirror m")
                .setLineage(Lineage.newBuilder().setOrigin("east/1"))
                .build();
    }

    private static Map<Integer, Long> offsets(int partitions, long offset) {
        Map<Integer, Long> offsets = new HashMap<>();
        IntStream.range(0, partitions).forEach(partition -> offsets.put(partition, offset));
        return offsets;
    }

    /** Has Kafka groups of the stream {@code s}, and the table of positions. */
    private static final class Cluster {
        final Map<String, StreamLayout> streams = new HashMap<>(Map.of("s", COPY));
        final Map<String, Map<Integer, Long>> groups = new TreeMap<>();
        final Map<String, Attributes> items = new TreeMap<>();
        final ClusterCalls calls = PositionsTest.cluster(this::respond);
        final Site site = new Site(calls);

        Map<Integer, Long> offsets(String group) {
            return groups.getOrDefault(group, Map.of());
        }

        private @Nullable Message respond(Object request) {
            switch (request) {
                case DescribeLayoutRequest it -> {
                    if (!streams.containsKey(it.getStreamName())) {
                        throw new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, it.getStreamName());
                    }
                    return streams.get(it.getStreamName());
                }
                case ListGroupsRequest _ -> {
                    ListGroupsResponse.Builder list = ListGroupsResponse.newBuilder();
                    groups.keySet()
                            .forEach(name -> list.addGroups(GroupSummary.newBuilder()
                                    .setGroupName(name)
                                    .setKafkaProtocol("classic")
                                    .addStreamNames("s")));
                    return list.build();
                }
                case DescribeGroupRequest it -> {
                    DescribeGroupResponse.Builder group = DescribeGroupResponse.newBuilder();
                    offsets(it.getGroupName())
                            .forEach((partition, offset) -> group.addPartitionsBuilder()
                                    .setStreamName("s")
                                    .setPartition(partition)
                                    .setCommittedOffset(offset));
                    return group.build();
                }
                case FetchOffsetsRequest it -> {
                    FetchOffsetsResponse.Builder group = FetchOffsetsResponse.newBuilder();
                    offsets(it.getGroupName())
                            .forEach((partition, offset) -> group.addOffsetsBuilder()
                                    .setTopicName("s")
                                    .setPartition(partition)
                                    .setOffset(offset));
                    return group.build();
                }
                case ReadItemsRequest it
                when it.getTableName().endsWith("positions") -> {
                    return ReadItemsResponse.newBuilder()
                            .addAllItems(
                                    it.hasKey()
                                            ? Stream.ofNullable(items.get(
                                                            it.getKey().getValue()))
                                                    .toList()
                                            : items.values())
                            .build();
                }
                case CommitOffsetsRequest it ->
                    it.getOffsetsList()
                            .forEach(offset -> groups.computeIfAbsent(it.getGroupName(), _ -> new HashMap<>())
                                    .put(offset.getPartition(), offset.getOffset()));
                case WriteItemsRequest it -> it.getWritesList().forEach(this::write);
                default -> {}
            }
            return null;
        }

        private void write(ItemWrite write) {
            if (write.hasDelete()) {
                items.remove(write.getDelete().getValue());
            } else {
                assertThat(write.getPut().getSerializedSize()).isLessThan(MAX_ITEM_BYTES);
                items.put(write.getPut().getValuesOrThrow("key").getS(), write.getPut());
            }
        }
    }
}
