package io.millrace.controller.coordination.api;

import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.Timers;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.calls.Forwarding;
import io.millrace.controller.command.Creators;
import io.millrace.controller.coordination.command.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.command.ItemResult;
import io.millrace.controller.coordination.command.TableRefusals;
import io.millrace.controller.coordination.session.WriteQueue;
import io.millrace.controller.coordination.table.LeaseTable;
import io.millrace.controller.coordination.table.TableFeatures;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.DeleteTableRequest;
import io.millrace.proto.api.v1.DescribeTableRequest;
import io.millrace.proto.api.v1.ListTablesRequest;
import io.millrace.proto.api.v1.ListTablesResponse;
import io.millrace.proto.api.v1.ReadItemsRequest;
import io.millrace.proto.api.v1.ReadItemsResponse;
import io.millrace.proto.api.v1.TableDescription;
import io.millrace.proto.api.v1.TableServiceGrpc;
import io.millrace.proto.api.v1.UpdateTableRequest;
import io.millrace.proto.api.v1.WriteItemsRequest;
import io.millrace.proto.api.v1.WriteItemsResponse;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.TableCommand;
import io.millrace.proto.storage.v1.WrittenItem;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** TableService on a controller. The leader answers; the others pass calls on to it. Handlers do not block. */
public final class TableApi extends TableServiceGrpc.TableServiceImplBase {

    private final GroupBackend backend;
    private final AdminCalls calls;
    private final GatheredWrites gathered;

    public TableApi(GroupBackend backend, AdminCalls calls, Timers timers) {
        this.backend = backend;
        this.calls = calls;
        gathered = new GatheredWrites(this::decide, task -> {
            var unused = timers.after(GatheredWrites.GATHER, task);
        });
    }

    @Override
    public void createTable(CreateTableRequest request, StreamObserver<TableDescription> caller) {
        if (isTooEarly(caller)) {
            return;
        }
        calls.later(
                TableServiceGrpc.getCreateTableMethod(),
                request,
                caller,
                it -> change(TableCommand.newBuilder()
                        .setCreate(TableRequests.table(it).toBuilder()
                                .setCreator(Creators.ofGroups(Callers.current(), backend.image())))
                        .build()));
    }

    @Override
    public void updateTable(UpdateTableRequest request, StreamObserver<TableDescription> caller) {
        if (isTooEarly(caller)) {
            return;
        }
        calls.later(
                TableServiceGrpc.getUpdateTableMethod(),
                request,
                caller,
                it -> change(TableCommand.newBuilder()
                        .setUpdate(TableRequests.update(it))
                        .build()));
    }

    @Override
    public void deleteTable(DeleteTableRequest request, StreamObserver<TableDescription> caller) {
        if (isTooEarly(caller)) {
            return;
        }
        calls.later(
                TableServiceGrpc.getDeleteTableMethod(),
                request,
                caller,
                it -> change(
                        TableCommand.newBuilder().setDelete(it.getTableName()).build()));
    }

    @Override
    public void describeTable(DescribeTableRequest request, StreamObserver<TableDescription> caller) {
        if (isTooEarly(caller)) {
            return;
        }
        calls.readLater(
                TableServiceGrpc.getDescribeTableMethod(),
                request,
                caller,
                it -> backend.ask(() -> TableMessages.description(table(it.getTableName()))));
    }

    @Override
    public void listTables(ListTablesRequest request, StreamObserver<ListTablesResponse> caller) {
        if (isTooEarly(caller)) {
            return;
        }
        calls.readLater(
                TableServiceGrpc.getListTablesMethod(),
                request,
                caller,
                it -> backend.ask(
                        () -> TableReads.list(backend.state().tables().byName().navigableKeySet(), it)));
    }

    @Override
    public void readItems(ReadItemsRequest request, StreamObserver<ReadItemsResponse> caller) {
        if (isTooEarly(caller)) {
            return;
        }
        calls.readLater(
                TableServiceGrpc.getReadItemsMethod(),
                request,
                caller,
                it -> backend.ask(() -> TableReads.items(table(it.getTableName()), it)));
    }

    @Override
    public void writeItems(WriteItemsRequest request, StreamObserver<WriteItemsResponse> caller) {
        if (isTooEarly(caller)) {
            return;
        }
        if (Forwarding.isForwarded()) {
            decide(request, caller);
        } else {
            gathered.offer(request, caller);
        }
    }

    private void decide(WriteItemsRequest request, StreamObserver<WriteItemsResponse> caller) {
        calls.later(TableServiceGrpc.getWriteItemsMethod(), request, caller, this::write);
    }

    private CompletableFuture<WriteItemsResponse> write(WriteItemsRequest request) {
        List<WrittenItem> writes = TableRequests.writes(request);
        requireLevel(TableFeatures.areUsed(writes));
        CompletableFuture<WriteItemsResponse> answer = new CompletableFuture<>();
        backend.execute(() -> backend.itemWrites().offer(writes, new WriteQueue.Reply<>() {
            @Override
            public void answered(List<ItemResult> results) {
                answer.complete(TableMessages.results(request.getWritesList(), results));
            }

            @Override
            public void failed(MillraceException reason) {
                answer.completeExceptionally(reason);
            }
        }));
        return answer;
    }

    private CompletableFuture<TableDescription> change(TableCommand command) {
        requireLevel(TableFeatures.areUsed(command));
        CompletableFuture<TableDescription> result = new CompletableFuture<>();
        backend.execute(() -> backend.propose(
                CoordinationEntry.newBuilder().setTable(command).build(),
                new DecidedAnswer<>(result, answer -> TableMessages.description(((Answer.Table) answer).table()))));
        return result;
    }

    private void requireLevel(boolean isNeeded) {
        if (isNeeded) {
            backend.image().cluster().require(FeatureLevels.TABLE_EXPRESSIONS, TableFeatures.NAME);
        }
    }

    private LeaseTable table(String name) {
        return backend.state()
                .tables()
                .table(name)
                .orElseThrow(() -> TableRefusals.notFound(name).exception());
    }

    /**
     * Refuses calls while servers of an earlier version may be there: one of them may lead, and would not know the call. A controller that
     * does not know its cluster yet lets the leader say so.
     */
    private boolean isTooEarly(StreamObserver<?> caller) {
        ClusterInfo cluster = backend.image().cluster();
        if (cluster.clusterId().isEmpty()) {
            return false;
        }
        try {
            cluster.require(FeatureLevels.LEASE_TABLES, "lease tables");
            return false;
        } catch (MillraceException refusal) {
            caller.onError(GrpcErrors.toStatus(refusal));
            return true;
        }
    }
}
