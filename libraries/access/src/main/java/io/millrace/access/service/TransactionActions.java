package io.millrace.access.service;

import static io.millrace.access.service.Call.harmless;

import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import io.millrace.proto.api.v1.TransactionalProducer;
import java.util.List;
import java.util.stream.Stream;

/** Declares TransactionService, whose resource is the transactional ID. */
final class TransactionActions {
    static final String WRITE = "millrace:WriteTransaction";

    private static final String CHECKPOINT = "millrace:Checkpoint";
    private static final String GROUP_PREFIX = "millrace.group/";

    private static final List<Call<?>> CALLS = List.of(
            harmless(TransactionServiceGrpc.getInitTransactionsMethod())
                    .needs(WRITE, (it, names) -> id(it.getProducer(), names))
                    .carriesData()
                    .logs("!timeout_millis"),
            harmless(TransactionServiceGrpc.getAddPartitionsToTransactionMethod())
                    .needs(WRITE, (it, names) -> id(it.getProducer(), names))
                    .carriesData()
                    .logsIn("TransactionPartition", "topic_name partition"),
            harmless(TransactionServiceGrpc.getAddOffsetsToTransactionMethod())
                    .needs(WRITE, (it, names) -> id(it.getProducer(), names))
                    .needsOnGroup(CHECKPOINT, it -> it.getGroupName())
                    .carriesData()
                    .logs("group_name"),
            harmless(TransactionServiceGrpc.getCommitOffsetsInTransactionMethod())
                    .needs(WRITE, (it, names) -> id(it.getProducer(), names))
                    .needsOnGroup(CHECKPOINT, it -> it.getGroupName())
                    .carriesData()
                    .logs("group_name !generation !may_begin !confirmed_abort"),
            harmless(TransactionServiceGrpc.getEndTransactionMethod())
                    .needs(WRITE, (it, names) -> id(it.getProducer(), names))
                    .carriesData()
                    .logs("commit !next_epoch"),
            harmless(TransactionServiceGrpc.getListTransactionsMethod())
                    .needs("millrace:ListTransactions", (it, names) -> names.transactionalId("*"))
                    .logs("states producer_ids min_duration_millis after_transactional_id limit")
                    .routine(),
            harmless(TransactionServiceGrpc.getDescribeTransactionMethod())
                    .needs(
                            "millrace:DescribeTransaction",
                            (it, names) -> names.transactionalId(it.getTransactionalId()))
                    .logs("transactional_id !with_partitions")
                    .routine(),
            harmless(TransactionServiceGrpc.getAbortTransactionMethod())
                    .needs("millrace:AbortTransaction", (it, names) -> names.transactionalId(it.getTransactionalId()))
                    .logs("transactional_id number"));

    static final PublicService SERVICE =
            new PublicService(TransactionServiceGrpc.getServiceDescriptor(), Handler.CONTROLLER, CALLS);

    private TransactionActions() {}

    /**
     * Returns the permissions for writing records under some transactional IDs. The ID of a consumer group's output
     * needs the permission to checkpoint for that group.
     *
     * @param ids empty for records outside a transaction
     */
    static List<Permission> toWrite(Stream<String> ids, ResourceNames names) {
        return ids.filter(id -> !id.isEmpty())
                .distinct()
                .map(id -> id.startsWith(GROUP_PREFIX)
                        ? new Permission(CHECKPOINT, names.group(id.split("/", -1)[1]))
                        : new Permission(WRITE, names.transactionalId(id)))
                .toList();
    }

    private static String id(TransactionalProducer producer, ResourceNames names) {
        return names.transactionalId(producer.getTransactionalId());
    }
}
