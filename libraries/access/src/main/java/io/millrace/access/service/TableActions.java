package io.millrace.access.service;

import static io.millrace.access.service.Call.harmless;

import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.ReadItemsRequest;
import io.millrace.proto.api.v1.TableServiceGrpc;
import io.millrace.proto.api.v1.WriteItemsRequest;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Declares TableService: the lease tables of the Kinesis Client Library. */
final class TableActions {

    private static final List<String> READS = List.of("dynamodb:GetItem", "dynamodb:Query", "dynamodb:Scan");

    private static final List<String> WRITES =
            List.of("dynamodb:PutItem", "dynamodb:UpdateItem", "dynamodb:DeleteItem");

    private static final List<String> UPDATES = List.of("dynamodb:UpdateTable", "dynamodb:UpdateTimeToLive");

    private static final List<Call<?>> CALLS = List.of(
            harmless(TableServiceGrpc.getCreateTableMethod())
                    .needs("dynamodb:CreateTable", (it, names) -> names.table(it.getTableName()))
                    .logs("table_name key_attribute deletion_protection key_attributes")
                    .logsIn("TableIndex", "index_name hash_attribute range_attribute keys_only")
                    .logsIn("ProvisionedUnits", "read write"),
            harmless(TableServiceGrpc.getUpdateTableMethod())
                    .needsSome(
                            UPDATES,
                            it -> List.of(UPDATES.get(it.hasExpiryAttribute() ? 1 : 0)),
                            (it, names) -> names.table(it.getTableName()))
                    .logs("table_name remove_index deletion_protection expiry_attribute"),
            harmless(TableServiceGrpc.getDeleteTableMethod())
                    .needs("dynamodb:DeleteTable", (it, names) -> names.table(it.getTableName()))
                    .logs("table_name"),
            harmless(TableServiceGrpc.getDescribeTableMethod())
                    .needs("dynamodb:DescribeTable", (it, names) -> names.table(it.getTableName()))
                    .logs("table_name")
                    .routine(),
            harmless(TableServiceGrpc.getListTablesMethod())
                    .needs("dynamodb:ListTables", (it, names) -> "*")
                    .logs("limit exclusive_start_table_name")
                    .routine(),
            harmless(TableServiceGrpc.getReadItemsMethod())
                    .needsSome(READS, TableActions::reading, TableActions::tableOrIndex)
                    .carriesData()
                    .logs("table_name !exclusive_start_key !limit")
                    .logsIn("ItemKey", "!attribute !value !second_attribute !second_value")
                    .logsIn("ItemQuery", "index_name !attribute")
                    .logsIn("AttributeValue", "!s !n !truth !nothing")
                    .logsIn("Texts", "!values")
                    .logsIn("Attributes", "!values")
                    .logsIn("AttributeTest", "!attribute !exists !type !path")
                    .logsIn("ItemScan", "!segment !total_segments"),
            harmless(TableServiceGrpc.getWriteItemsMethod())
                    .needsSome(WRITES, TableActions::writing, (it, names) -> names.table(it.getTableName()))
                    .carriesData()
                    .logs("table_name")
                    .logsIn("ItemWrite", "!when_written !when_failed")
                    .logsIn("AttributeChange", "!attribute !add !remove !path"));

    static final PublicService SERVICE =
            new PublicService(TableServiceGrpc.getServiceDescriptor(), Handler.CONTROLLER, CALLS);

    private TableActions() {}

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
