package io.millrace.mirror.cluster;

import com.google.common.collect.Lists;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.MirrorName;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.DemoteStreamRequest;
import io.millrace.proto.api.v1.DescribeImportsRequest;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.DescribeTableRequest;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportServiceGrpc;
import io.millrace.proto.api.v1.ItemKey;
import io.millrace.proto.api.v1.ItemScan;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.ItemWriteResult;
import io.millrace.proto.api.v1.ListGroupsRequest;
import io.millrace.proto.api.v1.ListGroupsResponse;
import io.millrace.proto.api.v1.ListMirrorsRequest;
import io.millrace.proto.api.v1.ListTablesRequest;
import io.millrace.proto.api.v1.MirrorStatus;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.api.v1.ReadItemsRequest;
import io.millrace.proto.api.v1.ReadItemsResponse;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.TableDescription;
import io.millrace.proto.api.v1.TableServiceGrpc;
import io.millrace.proto.api.v1.WriteItemsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.function.Predicate;

/** The calls that a mirror makes to either cluster. Thread-safe; they block, and fail as those of {@link ClusterCalls} do. */
record Site(ClusterCalls calls) {
    private static final int MAX_WRITES = 100;

    Optional<StreamLayout> find(String stream) {
        return calls.find(
                MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                DescribeLayoutRequest.newBuilder().setStreamName(stream).build());
    }

    StreamLayout layout(String stream) {
        return calls.call(
                MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                DescribeLayoutRequest.newBuilder().setStreamName(stream).build());
    }

    /** Returns the states of a layout's shards, or empty while the stream changes. */
    Optional<StreamState> state(StreamLayout layout) {
        if (!layout.getReady()) {
            return Optional.empty();
        }
        return calls.find(
                        ImportServiceGrpc.getDescribeImportsMethod(),
                        DescribeImportsRequest.newBuilder()
                                .setStreamName(layout.getStreamName())
                                .setStreamUid(layout.getStreamUid())
                                .build())
                .flatMap(response -> StreamState.of(layout, response.getShardsList()));
    }

    NavigableSet<String> streams(Predicate<String> selected) {
        return calls.streams(selected);
    }

    /** Returns the streams of a mirror, including those that it has failed to create. */
    List<String> streamsOf(MirrorName mirror, Predicate<String> selected) {
        return calls
                .call(MirrorStreamServiceGrpc.getListMirrorsMethod(), ListMirrorsRequest.getDefaultInstance())
                .getStreamsList()
                .stream()
                .filter(status -> status.getMirrorName().equals(mirror.value()))
                .map(MirrorStatus::getStreamName)
                .filter(selected)
                .toList();
    }

    List<GroupSummary> groups() {
        List<GroupSummary> groups = new ArrayList<>();
        ListGroupsResponse page;
        do {
            page = calls.call(
                    GroupServiceGrpc.getListGroupsMethod(),
                    ListGroupsRequest.newBuilder()
                            .setLimit(1000)
                            .setExclusiveStartGroupName(
                                    groups.isEmpty()
                                            ? ""
                                            : groups.get(groups.size() - 1).getGroupName())
                            .build());
            groups.addAll(page.getGroupsList());
        } while (page.getHasMoreGroups());
        return groups;
    }

    /** A cluster has no more tables than one page. */
    List<String> tables() {
        return calls.call(TableServiceGrpc.getListTablesMethod(), ListTablesRequest.getDefaultInstance())
                .getTableNamesList();
    }

    Optional<TableDescription> table(String name) {
        return calls.find(
                TableServiceGrpc.getDescribeTableMethod(),
                DescribeTableRequest.newBuilder().setTableName(name).build());
    }

    /** A KCL application is listed as a group with the name and creation time of its table. */
    Optional<CreateTableRequest> table(GroupSummary group) {
        if (group.getGroupName().length() < 3 || !group.getKafkaProtocol().isEmpty()) {
            return Optional.empty();
        }
        return table(group.getGroupName())
                .filter(table -> table.getCreatedMillis() == group.getCreatedMillis())
                .map(TableDescription::getTable);
    }

    /** Creates a table unless it exists. */
    void ensure(CreateTableRequest table) {
        try {
            if (table(table.getTableName()).isEmpty()) {
                calls.call(TableServiceGrpc.getCreateTableMethod(), table);
            }
        } catch (MillraceException e) {
            // Another copier may have been faster.
            if (e.code() != ErrorCode.RESOURCE_IN_USE
                    || table(table.getTableName()).isEmpty()) {
                throw e;
            }
        }
    }

    Optional<Attributes> item(CreateTableRequest table, String key) {
        return calls.find(
                        TableServiceGrpc.getReadItemsMethod(),
                        ReadItemsRequest.newBuilder()
                                .setTableName(table.getTableName())
                                .setKey(ItemKey.newBuilder()
                                        .setAttribute(table.getKeyAttribute())
                                        .setValue(key))
                                .build())
                .flatMap(response -> response.getItemsList().stream().findFirst());
    }

    List<Attributes> items(CreateTableRequest table) {
        List<Attributes> items = new ArrayList<>();
        String after = "";
        do {
            ReadItemsResponse page = calls.call(
                    TableServiceGrpc.getReadItemsMethod(),
                    ReadItemsRequest.newBuilder()
                            .setTableName(table.getTableName())
                            .setScan(ItemScan.getDefaultInstance())
                            .setExclusiveStartKey(after)
                            .build());
            items.addAll(page.getItemsList());
            after = page.getLastEvaluatedKey();
        } while (!after.isEmpty());
        return items;
    }

    /** Makes any number of writes. One whose condition does not hold is a transient failure. */
    void write(CreateTableRequest table, List<ItemWrite> all) {
        for (List<ItemWrite> writes : Lists.partition(all, MAX_WRITES)) {
            WriteItemsRequest request = WriteItemsRequest.newBuilder()
                    .setTableName(table.getTableName())
                    .addAllWrites(writes)
                    .build();
            for (ItemWriteResult result :
                    calls.call(TableServiceGrpc.getWriteItemsMethod(), request).getResultsList()) {
                if (result.getConditionFailed()) {
                    throw new MillraceException(
                            ErrorCode.UNAVAILABLE,
                            "The lease table " + table.getTableName() + " has changed while it was copied.");
                }
                if (!result.getErrorCode().isEmpty()) {
                    throw new MillraceException(GrpcErrors.code(result.getErrorCode()), result.getErrorMessage());
                }
            }
        }
    }

    /** Makes a stream read-only for a successor. Without one, it gives a mirror stream another owner. */
    void demote(StreamLayout stream, String owner, String successor) {
        calls.call(
                MirrorStreamServiceGrpc.getDemoteStreamMethod(),
                DemoteStreamRequest.newBuilder()
                        .setStreamName(stream.getStreamName())
                        .setOwner(owner)
                        .setOrigin(stream.getLineage().getOrigin())
                        .setPromotions(stream.getLineage().getPromotions())
                        .setSuccessor(successor)
                        .build());
    }

    void promote(StreamLayout stream, Map<Integer, Long> ends, long gap) {
        calls.call(
                MirrorStreamServiceGrpc.getPromoteStreamMethod(),
                PromoteStreamRequest.newBuilder()
                        .setStreamName(stream.getStreamName())
                        .setStreamUid(stream.getStreamUid())
                        .setOwner(stream.getOwner())
                        .setPromotions(stream.getLineage().getPromotions())
                        .putAllPromotedAt(ends)
                        .setGap(gap)
                        .build());
    }

    /** Returns whether the import was stored. It is not if the shard has changed in the meantime. */
    boolean append(StreamLayout stream, int shard, ImportBlocksRequest.Builder request) {
        try {
            return calls.call(
                            ImportServiceGrpc.getImportBlocksMethod(),
                            request.setStreamName(stream.getStreamName())
                                    .setStreamUid(stream.getStreamUid())
                                    .setShardNumber(shard)
                                    .build())
                    .getImported();
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.SHARD_CLOSED) {
                throw e;
            }
            return false;
        }
    }
}
