package io.millrace.controller.table;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.Timers;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.calls.Forwarding;
import io.millrace.controller.command.Creators;
import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.ItemResult;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.coordination.job.DecidedAnswer;
import io.millrace.controller.coordination.job.GroupBackend;
import io.millrace.controller.table.command.TableRefusals;
import io.millrace.controller.table.state.LeaseTable;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.TableDescription;
import io.millrace.proto.api.v1.TableServiceGrpc;
import io.millrace.proto.api.v1.WriteItemsRequest;
import io.millrace.proto.api.v1.WriteItemsResponse;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.TableCommand;
import io.millrace.proto.storage.v1.WrittenItem;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** TableService on a controller. The leader answers; the others pass calls on to it. Handlers do not block. */
public final class TableApi implements BindableService {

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
    public ServerServiceDefinition bindService() {
        return calls.bind(TableServiceGrpc.getServiceDescriptor())
                .later(TableServiceGrpc.getCreateTableMethod(), this::createTable)
                .later(
                        TableServiceGrpc.getUpdateTableMethod(),
                        request -> change(TableCommand.newBuilder()
                                .setUpdate(TableRequests.update(request))
                                .build()))
                .later(
                        TableServiceGrpc.getDeleteTableMethod(),
                        request -> change(TableCommand.newBuilder()
                                .setDelete(request.getTableName())
                                .build()))
                .readLater(
                        TableServiceGrpc.getDescribeTableMethod(),
                        request -> backend.ask(() -> TableMessages.description(table(request.getTableName()))))
                .readLater(
                        TableServiceGrpc.getListTablesMethod(),
                        request -> backend.ask(() -> TableReads.list(
                                backend.state().tables().byName().navigableKeySet(), request)))
                .readLater(
                        TableServiceGrpc.getReadItemsMethod(),
                        request -> backend.ask(() -> TableReads.items(table(request.getTableName()), request)))
                .local(TableServiceGrpc.getWriteItemsMethod(), this::writeItems)
                .build();
    }

    private CompletableFuture<TableDescription> createTable(CreateTableRequest request) {
        return change(TableCommand.newBuilder()
                .setCreate(TableRequests.table(request).toBuilder()
                        .setCreator(Creators.ofGroups(Callers.current(), backend.image())))
                .build());
    }

    private void writeItems(WriteItemsRequest request, StreamObserver<WriteItemsResponse> caller) {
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
        CompletableFuture<TableDescription> result = new CompletableFuture<>();
        backend.execute(() -> backend.propose(
                CoordinationEntry.newBuilder().setTable(command).build(),
                new DecidedAnswer<>(result, answer -> TableMessages.description(((Answer.Table) answer).table()))));
        return result;
    }

    private LeaseTable table(String name) {
        return backend.state()
                .tables()
                .table(name)
                .orElseThrow(() -> TableRefusals.notFound(name).exception());
    }
}
