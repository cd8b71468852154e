package io.millrace.mirror;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.proto.api.v1.AttributeTest;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.Condition;
import io.millrace.proto.api.v1.CopyFence;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.DeleteOffsetsRequest;
import io.millrace.proto.api.v1.DescribeGroupRequest;
import io.millrace.proto.api.v1.DescribeGroupResponse;
import io.millrace.proto.api.v1.DescribeTableRequest;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsResponse;
import io.millrace.proto.api.v1.ImportCheckpointsRequest;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.ItemWriteResult;
import io.millrace.proto.api.v1.LeasePosition;
import io.millrace.proto.api.v1.ListGroupsRequest;
import io.millrace.proto.api.v1.ListGroupsResponse;
import io.millrace.proto.api.v1.ReadItemsRequest;
import io.millrace.proto.api.v1.ReadItemsResponse;
import io.millrace.proto.api.v1.TableDescription;
import io.millrace.proto.api.v1.WriteItemsRequest;
import io.millrace.proto.api.v1.WriteItemsResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A model of one cluster's groups and tables. All groups read the same stream, and the fences are the controller's own. */
final class SimulatedGroups {
    static final String KEY = "leaseKey";

    enum Kind {
        KAFKA,
        MILLRACE,
        TABLE
    }

    /** Only the map of its kind is used. */
    static final class ModelGroup {
        final Kind kind;
        final long createdMillis;
        final Map<Integer, Long> offsets = new TreeMap<>();
        final Map<Integer, LeasePosition> checkpoints = new TreeMap<>();
        final Map<String, Attributes> items = new TreeMap<>();
        String keyAttribute = KEY;
        boolean isRunning;

        ModelGroup(Kind kind, long createdMillis) {
            this.kind = kind;
            this.createdMillis = createdMillis;
        }
    }

    private final SimulatedSite site;
    private final String stream;
    private final Map<String, ModelGroup> groups = new TreeMap<>();
    private long created;
    private boolean areLeasesAmbiguous;

    SimulatedGroups(SimulatedSite site, String stream) {
        this.site = site;
        this.stream = stream;
    }

    Optional<ModelGroup> find(String name) {
        return Optional.ofNullable(groups.get(name));
    }

    ModelGroup open(String name, Kind kind) {
        return groups.computeIfAbsent(name, any -> new ModelGroup(kind, ++created));
    }

    void delete(String name) {
        groups.remove(name);
    }

    /** From now on, another stream has shards that fit the leases of each KCL application. */
    void makeLeasesAmbiguous() {
        areLeasesAmbiguous = true;
    }

    /** Serves a call, or passes it on to the site. The result is empty if the response is the default one. */
    Optional<Object> serve(Object request) {
        if (request instanceof ListGroupsRequest) {
            return Optional.of(list());
        } else if (request instanceof FetchOffsetsRequest it) {
            FetchOffsetsResponse.Builder response = FetchOffsetsResponse.newBuilder();
            find(it.getGroupName())
                    .ifPresent(group -> group.offsets.forEach((partition, offset) -> response.addOffsetsBuilder()
                            .setTopicName(stream)
                            .setPartition(partition)
                            .setOffset(offset)));
            return Optional.of(response.build());
        } else if (request instanceof CommitOffsetsRequest it) {
            ModelGroup group = stopped(it.getGroupName(), Kind.KAFKA, it.getCopiesList());
            it.getOffsetsList().forEach(offset -> group.offsets.put(offset.getPartition(), offset.getOffset()));
        } else if (request instanceof DeleteOffsetsRequest it) {
            ModelGroup group = stopped(it.getGroupName(), Kind.KAFKA, it.getCopiesList());
            it.getOffsetsList().forEach(offset -> group.offsets.remove(offset.getPartition()));
        } else if (request instanceof DescribeGroupRequest it) {
            return Optional.of(describe(existing(it.getGroupName())));
        } else if (request instanceof ImportCheckpointsRequest it) {
            ModelGroup group = stopped(it.getGroupName(), Kind.MILLRACE, it.getCopiesList());
            group.checkpoints.clear();
            it.getCheckpointsList()
                    .forEach(lease -> group.checkpoints.put(lease.getShardNumber(), lease.getPosition()));
        } else if (request instanceof DescribeTableRequest it) {
            return Optional.of(describeTable(it.getTableName()));
        } else if (request instanceof CreateTableRequest it) {
            if (groups.containsKey(it.getTableName())) {
                throw new MillraceException(ErrorCode.RESOURCE_IN_USE, "The table exists.");
            }
            open(it.getTableName(), Kind.TABLE).keyAttribute = it.getKeyAttribute();
        } else if (request instanceof ReadItemsRequest it) {
            ReadItemsResponse.Builder response = ReadItemsResponse.newBuilder();
            existing(it.getTableName()).items.forEach((key, item) -> {
                if (!it.hasKey() || it.getKey().getValue().equals(key)) {
                    response.addItems(item);
                }
            });
            return Optional.of(response.build());
        } else if (request instanceof WriteItemsRequest it) {
            ModelGroup table = existing(it.getTableName());
            WriteItemsResponse.Builder response = WriteItemsResponse.newBuilder();
            it.getWritesList().forEach(write -> response.addResults(write(table, write)));
            return Optional.of(response.build());
        } else {
            return site.serve(request);
        }
        return Optional.empty();
    }

    private ListGroupsResponse list() {
        ListGroupsResponse.Builder response = ListGroupsResponse.newBuilder();
        groups.forEach((name, group) -> {
            boolean isTable = group.kind == Kind.TABLE;
            if (!isTable || group.items.values().stream().anyMatch(item -> item.containsValues("checkpoint"))) {
                response.addGroupsBuilder()
                        .setGroupName(name)
                        .setCreatedMillis(group.createdMillis)
                        .setWorkerCount(group.isRunning ? 1 : 0)
                        .setKafkaProtocol(group.kind == Kind.KAFKA ? "classic" : "")
                        .addAllStreamNames(isTable && areLeasesAmbiguous ? List.of() : List.of(stream));
            }
        });
        return response.build();
    }

    private DescribeGroupResponse describe(ModelGroup group) {
        DescribeGroupResponse.Builder response = DescribeGroupResponse.newBuilder();
        response.addStreamsBuilder().setStreamName(stream);
        group.offsets.forEach((partition, offset) -> response.addPartitionsBuilder()
                .setStreamName(stream)
                .setPartition(partition)
                .setCommittedOffset(offset));
        site.layout(stream)
                .getShardsList()
                .forEach(shard -> response.addLeasesBuilder()
                        .setStreamName(stream)
                        .setShardId(new ShardId(shard.getNumber()).toString())
                        .setEpoch(1)
                        .setCheckpoint(
                                group.checkpoints.getOrDefault(shard.getNumber(), LeasePosition.getDefaultInstance())));
        return response.build();
    }

    private TableDescription describeTable(String name) {
        ModelGroup table = find(name).filter(it -> it.kind == Kind.TABLE).orElseThrow(() -> notFound(name));
        return TableDescription.newBuilder()
                .setTable(CreateTableRequest.newBuilder().setTableName(name).setKeyAttribute(table.keyAttribute))
                .setCreatedMillis(table.createdMillis)
                .build();
    }

    private ItemWriteResult.Builder write(ModelGroup table, ItemWrite write) {
        String key = write.hasPut()
                ? write.getPut().getValuesOrThrow(table.keyAttribute).getS()
                : write.getDelete().getValue();
        ItemWriteResult.Builder result = ItemWriteResult.newBuilder();
        if (site.isFenced(write.getCopiesList())) {
            return result.setErrorCode(ErrorCode.RESOURCE_IN_USE.name());
        } else if (write.hasCondition()
                && !holds(write.getCondition(), table.items.getOrDefault(key, Attributes.getDefaultInstance()))) {
            return result.setConditionFailed(true);
        } else if (write.hasPut()) {
            table.items.put(key, write.getPut());
        } else {
            table.items.remove(key);
        }
        return result;
    }

    private static boolean holds(Condition condition, Attributes item) {
        if (condition.hasAny()) {
            return condition.getAny().getConditionsList().stream().anyMatch(it -> holds(it, item));
        }
        AttributeTest test = condition.getTest();
        return test.hasEquals()
                ? test.getEquals().equals(item.getValuesMap().get(test.getAttribute()))
                : test.getExists() == item.containsValues(test.getAttribute());
    }

    void requireUnfenced(List<CopyFence> fences) {
        if (site.isFenced(fences)) {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, "The stream was promoted.");
        }
    }

    private ModelGroup stopped(String name, Kind kind, List<CopyFence> fences) {
        requireUnfenced(fences);
        if (find(name).filter(it -> it.isRunning).isPresent()) {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, "The group runs.");
        }
        return open(name, kind);
    }

    private ModelGroup existing(String name) {
        return find(name).orElseThrow(() -> notFound(name));
    }

    private static MillraceException notFound(String name) {
        return new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, name + " does not exist.");
    }
}
