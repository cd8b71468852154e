package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.ShardId;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.table.state.ItemExpiry;
import io.millrace.proto.api.v1.AttributeChange;
import io.millrace.proto.api.v1.AttributeTest;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.Condition;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.DeleteGroupRequest;
import io.millrace.proto.api.v1.DescribeGroupRequest;
import io.millrace.proto.api.v1.DescribeGroupResponse;
import io.millrace.proto.api.v1.ExplainGroupRequest;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupServiceGrpc.GroupServiceBlockingStub;
import io.millrace.proto.api.v1.GroupState;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.ItemKey;
import io.millrace.proto.api.v1.ItemQuery;
import io.millrace.proto.api.v1.ItemScan;
import io.millrace.proto.api.v1.ItemUpdate;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.ItemWriteResult;
import io.millrace.proto.api.v1.LeaseDescription;
import io.millrace.proto.api.v1.LeaseState;
import io.millrace.proto.api.v1.ListGroupsRequest;
import io.millrace.proto.api.v1.ReadItemsRequest;
import io.millrace.proto.api.v1.ReadItemsResponse;
import io.millrace.proto.api.v1.ReturnedItem;
import io.millrace.proto.api.v1.ShardExplanation;
import io.millrace.proto.api.v1.TableIndex;
import io.millrace.proto.api.v1.TableServiceGrpc;
import io.millrace.proto.api.v1.TableServiceGrpc.TableServiceBlockingStub;
import io.millrace.proto.api.v1.UpdateTableRequest;
import io.millrace.proto.api.v1.WriteItemsRequest;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lease tables over gRPC, and the applications that are seen in them. */
class LeaseTableApiTest {

    private static final CreateTableRequest TABLE = CreateTableRequest.newBuilder()
            .setTableName("billing")
            .setKeyAttribute("leaseKey")
            .addIndexes(TableIndex.newBuilder()
                    .setIndexName("owners")
                    .setHashAttribute("leaseOwner")
                    .setRangeAttribute("leaseKey")
                    .setKeysOnly(true))
            .build();

    @TempDir
    Path directory;

    private ControllerCluster cluster;

    private ControllerCluster start() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED);
        return cluster;
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private TableServiceBlockingStub tables(int controller) {
        return TableServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c" + controller)));
    }

    private GroupServiceBlockingStub groups() {
        return GroupServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")));
    }

    private void put(String key, Map<String, String> texts) {
        Attributes.Builder item = Attributes.newBuilder().putValues("leaseKey", text(key));
        texts.forEach((name, value) -> item.putValues(name, text(value)));
        var unused = tables(2)
                .writeItems(WriteItemsRequest.newBuilder()
                        .setTableName("billing")
                        .addWrites(ItemWrite.newBuilder().setPut(item))
                        .build());
    }

    private static AttributeValue text(String value) {
        return AttributeValue.newBuilder().setS(value).build();
    }

    private static MillraceException refusal(Runnable call) {
        return GrpcErrors.fromStatus(catchThrowable(call::run));
    }

    private ReadItemsResponse read(ReadItemsRequest.Builder request) {
        return tables(3).readItems(request.setTableName("billing").build());
    }

    @Test
    void anyControllerAnswers() throws IOException {
        start().ready();
        var unused = tables(3).createTable(TABLE);
        put("a", Map.of("leaseOwner", "ann"));
        put("b", Map.of("leaseOwner", "bob", "checkpoint", "LATEST"));
        put("c", Map.of("leaseOwner", "ann"));
        ItemKey.Builder key = ItemKey.newBuilder().setAttribute("leaseKey").setValue("b");
        assertThat(read(ReadItemsRequest.newBuilder().setKey(key)).getItems(0).getValuesMap())
                .containsEntry("checkpoint", text("LATEST"));
        assertThat(read(ReadItemsRequest.newBuilder()
                                .setQuery(ItemQuery.newBuilder()
                                        .setIndexName("owners")
                                        .setAttribute("leaseOwner")
                                        .setValue(text("ann"))))
                        .getItemsList())
                .extracting(item -> item.getValuesOrThrow("leaseKey").getS())
                .containsExactly("a", "c");
        ReadItemsResponse first = read(ReadItemsRequest.newBuilder()
                .setScan(ItemScan.getDefaultInstance())
                .setLimit(2));
        assertThat(first.getItemsCount()).isEqualTo(2);
        assertThat(read(ReadItemsRequest.newBuilder()
                                .setScan(ItemScan.getDefaultInstance())
                                .setExclusiveStartKey(first.getLastEvaluatedKey()))
                        .getItemsList())
                .hasSize(1);
        assertThat(segment(0) + segment(1) + segment(2)).isEqualTo(3);
    }

    private int segment(int number) {
        return read(ReadItemsRequest.newBuilder()
                        .setScan(ItemScan.newBuilder().setSegment(number).setTotalSegments(3)))
                .getItemsCount();
    }

    @Test
    void aResultHasOfTheItemWhatWasAskedFor() throws IOException {
        start().ready();
        var unused = tables(1).createTable(TABLE);
        put("a", Map.of("leaseOwner", "ann"));
        ItemWrite.Builder put = ItemWrite.newBuilder()
                .setPut(Attributes.newBuilder().putValues("leaseKey", text("a")).putValues("leaseOwner", text("ann")));
        Condition.Builder missing = Condition.newBuilder()
                .setTest(AttributeTest.newBuilder().setAttribute("leaseKey").setExists(false));
        List<ItemWriteResult> results = tables(2)
                .writeItems(WriteItemsRequest.newBuilder()
                        .setTableName("billing")
                        .addWrites(put)
                        .addWrites(put.clone().setWhenWritten(ReturnedItem.RETURNED_NOTHING))
                        .addWrites(put.clone().setWhenWritten(ReturnedItem.RETURNED_BEFORE))
                        .addWrites(put.clone().setWhenWritten(ReturnedItem.RETURNED_AFTER))
                        .addWrites(put.clone().setCondition(missing).setWhenFailed(ReturnedItem.RETURNED_NOTHING))
                        .addWrites(put.clone().setCondition(missing).setWhenFailed(ReturnedItem.RETURNED_BEFORE))
                        .build())
                .getResultsList();
        assertThat(results)
                .extracting(ItemWriteResult::hasBefore)
                .containsExactly(true, false, true, false, false, true);
        assertThat(results)
                .extracting(ItemWriteResult::hasAfter)
                .containsExactly(true, false, false, true, false, false);
        assertThat(results)
                .extracting(ItemWriteResult::getConditionFailed)
                .containsExactly(false, false, false, false, true, true);
    }

    @Test
    void whatEveryReplicaMustBeAbleToDecideIsCheckedBeforeTheLog() throws IOException {
        start().ready();
        var unused = tables(1).createTable(TABLE);
        AttributeValue deep = text("x");
        for (int i = 0; i < 40; i++) {
            deep = AttributeValue.newBuilder()
                    .setM(Attributes.newBuilder().putValues("m", deep))
                    .build();
        }
        for (AttributeValue value : List.of(
                deep,
                AttributeValue.getDefaultInstance(),
                AttributeValue.newBuilder().setN("one").build(),
                AttributeValue.newBuilder().setN("1e999999999").build())) {
            Attributes item = Attributes.newBuilder()
                    .putValues("leaseKey", text("a"))
                    .putValues("x", value)
                    .build();
            assertThat(refusal(() -> {
                                var unusedAnswer = tables(1)
                                        .writeItems(WriteItemsRequest.newBuilder()
                                                .setTableName("billing")
                                                .addWrites(
                                                        ItemWrite.newBuilder().setPut(item))
                                                .build());
                            })
                            .code())
                    .isEqualTo(ErrorCode.VALIDATION);
        }
    }

    @Test
    void applicationsOfTheLibraryAreSeenAsGroups() throws IOException {
        start().ready();
        for (String stream : List.of("orders", "others")) {
            var unused = cluster.admin(1)
                    .createStream(CreateStreamRequest.newBuilder()
                            .setStreamName(stream)
                            .setShardCount(2)
                            .build());
            cluster.env.runFor(Duration.ofSeconds(5));
            cluster.heartbeats();
        }
        StreamInfo orders = cluster.controllers.get(0).image().stream("orders").orElseThrow();
        var unusedTable = tables(1).createTable(TABLE);
        put(
                "shardId-000000000000",
                Map.of(
                        "leaseOwner",
                        "ann",
                        "checkpoint",
                        orders.shard(new ShardId(0))
                                .orElseThrow()
                                .sequenceNumber(41)
                                .toString()));
        put("shardId-000000000001", Map.of("checkpoint", "TRIM_HORIZON"));
        put("leader-lock", Map.of("entityType", "LEADER"));

        GroupSummary summary =
                groups().listGroups(ListGroupsRequest.getDefaultInstance()).getGroups(0);
        assertThat(summary.getGroupName()).isEqualTo("billing");
        assertThat(summary.getStreamNamesList()).containsExactly("orders");
        assertThat(summary.getHeldLeaseCount()).isEqualTo(1);
        assertThat(summary.getUnheldLeaseCount()).isEqualTo(1);
        DescribeGroupResponse billing = groups().describeGroup(DescribeGroupRequest.newBuilder()
                .setGroupName("billing")
                .build());
        assertThat(billing.getWorkers(0).getWorkerId()).isEqualTo("ann");
        assertThat(billing.getLeasesList())
                .extracting(LeaseDescription::getWorkerId)
                .containsExactly("ann", "");
        assertThat(groups().explainGroup(ExplainGroupRequest.newBuilder()
                                .setGroupName("billing")
                                .build())
                        .getShardsList())
                .extracting(ShardExplanation::getState)
                .containsExactly(LeaseState.LEASE_HELD, LeaseState.LEASE_NO_WORKER);
        assertThat(refusal(() -> {
                    var unused = groups().deleteGroup(DeleteGroupRequest.newBuilder()
                            .setGroupName("billing")
                            .build());
                }))
                .hasMessageContaining("aws dynamodb delete-table");

        cluster.env.runFor(Duration.ofMinutes(2));
        assertThat(groups().describeGroup(DescribeGroupRequest.newBuilder()
                                .setGroupName("billing")
                                .build())
                        .getSummary()
                        .getState())
                .as("nobody renews")
                .isEqualTo(GroupState.GROUP_STOPPED);
    }

    private static ItemWrite.Builder expiring(String key, long second) {
        return ItemWrite.newBuilder()
                .setPut(Attributes.newBuilder()
                        .putValues("leaseKey", text(key))
                        .putValues(
                                "until",
                                AttributeValue.newBuilder()
                                        .setN(Long.toString(second))
                                        .build()));
    }

    private void write(ItemWrite.Builder write) {
        var unused = tables(1)
                .writeItems(WriteItemsRequest.newBuilder()
                        .setTableName("billing")
                        .addWrites(write)
                        .build());
    }

    private void expireBy(String attribute) {
        var unused = tables(1)
                .updateTable(UpdateTableRequest.newBuilder()
                        .setTableName("billing")
                        .setExpiryAttribute(attribute)
                        .build());
    }

    private List<String> keys() {
        return read(ReadItemsRequest.newBuilder().setScan(ItemScan.getDefaultInstance())).getItemsList().stream()
                .map(item -> item.getValuesOrThrow("leaseKey").getS())
                .toList();
    }

    @Test
    void itemsAreRemovedWhenTheirTimeToLiveHasEnded() throws IOException {
        start().ready();
        var unused = tables(1).createTable(TABLE);
        long now = cluster.env.time().wallMillis() / 1000;
        write(expiring("past", now - 1));
        write(expiring("future", now + 3600));
        write(expiring("ancient", now - Duration.ofDays(6 * 365).toSeconds()));
        put("text", Map.of("until", Long.toString(now - 1)));
        cluster.env.runFor(ItemExpiry.INTERVAL);
        assertThat(keys()).hasSize(4);

        expireBy("until");
        cluster.env.runFor(ItemExpiry.INTERVAL);

        Await.until("the expired item is gone", () -> !keys().contains("past"));
        assertThat(keys()).containsExactly("ancient", "future", "text");
        expireBy("until");
        assertThat(refusal(() -> expireBy("created"))).hasMessageContaining("Disable it first");
    }

    @Test
    void aJumpOfTheClocksExpiresNoItem() throws IOException {
        start().ready();
        var unused = tables(1).createTable(TABLE);
        long now = cluster.env.time().wallMillis();
        write(expiring("past", now / 1000 - 1));
        write(expiring("future", now / 1000 + 3600));
        long day = Duration.ofDays(1).toMillis();
        cluster.clocks.forEach(clock -> clock.set(
                new ClusterTime(now + day, ClusterTime.Doubt.NONE, new ClusterTime.Followed(day, now + 2 * day))));

        expireBy("until");
        cluster.env.runFor(ItemExpiry.INTERVAL);

        Await.until("the expired item is gone", () -> !keys().contains("past"));
        assertThat(keys()).containsExactly("future");
    }

    @Test
    void aPathCountsTowardTheDepthOfItsValue() throws IOException {
        start().ready();
        var unused = tables(1).createTable(TABLE);
        AttributeChange.Builder change = AttributeChange.newBuilder()
                .addAllPath(Collections.nCopies(13, "x"))
                .setPut(AttributeValue.newBuilder().setM(Attributes.newBuilder().putValues("y", text("z"))));
        ItemUpdate.Builder update = ItemUpdate.newBuilder()
                .setKey(ItemKey.newBuilder().setAttribute("leaseKey").setValue("a"))
                .addChanges(change);

        assertThat(refusal(() -> write(ItemWrite.newBuilder().setUpdate(update))))
                .hasMessageContaining("Nesting Levels");
    }
}
