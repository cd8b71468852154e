package io.millrace.access.service;

import static io.millrace.access.service.ActionRules.rule;

import com.google.protobuf.Message;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.DeleteTableRequest;
import io.millrace.proto.api.v1.DescribeTableRequest;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.ReadItemsRequest;
import io.millrace.proto.api.v1.TableServiceGrpc;
import io.millrace.proto.api.v1.UpdateTableRequest;
import io.millrace.proto.api.v1.WriteItemsRequest;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Declares TableService: the lease tables of the Kinesis Client Library. */
final class TableActions {

    private static final List<String> READS = List.of("dynamodb:GetItem", "dynamodb:Query", "dynamodb:Scan");

    private static final List<String> WRITES =
            List.of("dynamodb:PutItem", "dynamodb:UpdateItem", "dynamodb:DeleteItem");

    private static final List<String> UPDATES = List.of("dynamodb:UpdateTable", "dynamodb:UpdateTimeToLive");

    private static final List<ActionRule<?>> RULES = List.of(
            table("CreateTable", "dynamodb:CreateTable", CreateTableRequest::getTableName),
            table("UpdateTable", UPDATES.get(0), UpdateTableRequest::getTableName)
                    .choosing(UPDATES, request -> List.of(UPDATES.get(request.hasExpiryAttribute() ? 1 : 0))),
            table("DeleteTable", "dynamodb:DeleteTable", DeleteTableRequest::getTableName),
            table("DescribeTable", "dynamodb:DescribeTable", DescribeTableRequest::getTableName),
            rule("ListTables", "dynamodb:ListTables", (request, names) -> "*"),
            rule("ReadItems", READS.get(0), TableActions::tableOrIndex).choosing(READS, TableActions::reading),
            table("WriteItems", WRITES.get(0), WriteItemsRequest::getTableName)
                    .choosing(WRITES, TableActions::writing));

    static final PublicService SERVICE = new PublicService(
            TableServiceGrpc.getServiceDescriptor(), Handler.CONTROLLER, RULES, Set.of("ReadItems", "WriteItems"));

    private TableActions() {}

    private static <M extends Message> ActionRule<M> table(String method, String action, Function<M, String> name) {
        return rule(method, action, (request, names) -> names.table(name.apply(request)));
    }

    private static String tableOrIndex(ReadItemsRequest request, ResourceNames names) {
        String index = request.getQuery().getIndexName();
        return names.table(index.isEmpty() ? request.getTableName() : request.getTableName() + "/index/" + index);
    }

    private static List<String> reading(ReadItemsRequest request) {
        return switch (request.getWhichCase()) {
            case KEY -> List.of("dynamodb:GetItem");
            case QUERY -> List.of("dynamodb:Query");
            case SCAN -> List.of("dynamodb:Scan");
            case WHICH_NOT_SET -> READS;
        };
    }

    private static List<String> writing(WriteItemsRequest request) {
        Set<String> actions = new LinkedHashSet<>();
        for (ItemWrite write : request.getWritesList()) {
            switch (write.getChangeCase()) {
                case PUT -> actions.add("dynamodb:PutItem");
                case UPDATE -> actions.add("dynamodb:UpdateItem");
                case DELETE -> actions.add("dynamodb:DeleteItem");
                case CHANGE_NOT_SET -> actions.addAll(WRITES);
            }
        }
        return actions.isEmpty() ? WRITES : List.copyOf(actions);
    }
}
