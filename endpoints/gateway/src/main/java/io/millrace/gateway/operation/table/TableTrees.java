package io.millrace.gateway.operation.table;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.ProvisionedUnits;
import io.millrace.proto.api.v1.TableDescription;
import io.millrace.proto.api.v1.TableIndex;
import java.math.BigDecimal;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** A table as DynamoDB describes it. */
final class TableTrees {

    private static final int MILLI_DIGITS = 3;

    private TableTrees() {}

    static ObjectNode of(TableDescription description, String status, RequestContext context) {
        CreateTableRequest table = description.getTable();
        String arn =
                "arn:aws:dynamodb:" + context.region() + ":" + context.accountId() + ":table/" + table.getTableName();
        ObjectNode tree = NamedOperation.output();
        tree.put("TableName", table.getTableName());
        tree.put("TableArn", arn);
        tree.put("TableStatus", status);
        tree.put("CreationDateTime", BigDecimal.valueOf(description.getCreatedMillis(), MILLI_DIGITS));
        tree.put("ItemCount", description.getItemCount());
        tree.put("TableSizeBytes", description.getSizeBytes());
        tree.put("DeletionProtectionEnabled", table.getDeletionProtection());
        tree.putObject("BillingModeSummary")
                .put("BillingMode", table.hasProvisioned() ? "PROVISIONED" : "PAY_PER_REQUEST");
        tree.set("ProvisionedThroughput", units(table.getProvisioned()));
        List<String> own =
                table.getKeyAttributesCount() > 0 ? table.getKeyAttributesList() : List.of(table.getKeyAttribute(), "");
        Set<String> keys = new LinkedHashSet<>(own);
        schema(tree, own.get(0), own.get(1));
        for (TableIndex index : table.getIndexesList()) {
            keys.add(index.getHashAttribute());
            keys.add(index.getRangeAttribute());
            ObjectNode node = tree.withArray("GlobalSecondaryIndexes").addObject();
            node.put("IndexName", index.getIndexName());
            node.put("IndexArn", arn + "/index/" + index.getIndexName());
            node.put("IndexStatus", "ACTIVE");
            schema(node, index.getHashAttribute(), index.getRangeAttribute());
            node.putObject("Projection").put("ProjectionType", index.getKeysOnly() ? "KEYS_ONLY" : "ALL");
            node.set("ProvisionedThroughput", units(table.getProvisioned()));
        }
        keys.remove("");
        keys.forEach(key -> tree.withArray("AttributeDefinitions")
                .addObject()
                .put("AttributeName", key)
                .put("AttributeType", "S"));
        return tree;
    }

    private static ObjectNode units(ProvisionedUnits units) {
        return NamedOperation.output()
                .put("ReadCapacityUnits", units.getRead())
                .put("WriteCapacityUnits", units.getWrite())
                .put("NumberOfDecreasesToday", 0);
    }

    private static void schema(ObjectNode tree, String hash, String range) {
        tree.withArray("KeySchema").addObject().put("AttributeName", hash).put("KeyType", "HASH");
        if (!range.isEmpty()) {
            tree.withArray("KeySchema").addObject().put("AttributeName", range).put("KeyType", "RANGE");
        }
    }
}
