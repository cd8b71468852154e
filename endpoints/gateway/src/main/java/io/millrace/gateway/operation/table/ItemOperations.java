package io.millrace.gateway.operation.table;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.proto.api.v1.AttributeChange;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.Condition;
import io.millrace.proto.api.v1.ItemKey;
import io.millrace.proto.api.v1.ItemQuery;
import io.millrace.proto.api.v1.ItemScan;
import io.millrace.proto.api.v1.ItemUpdate;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.ItemWriteResult;
import io.millrace.proto.api.v1.ReadItemsRequest;
import io.millrace.proto.api.v1.ReadItemsResponse;
import io.millrace.proto.api.v1.ReturnedItem;
import io.millrace.proto.api.v1.TableServiceGrpc;
import io.millrace.proto.api.v1.WriteItemsRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** DynamoDB's operations on items. */
final class ItemOperations {

    private static final String WHEN_FAILED = "ReturnValuesOnConditionCheckFailure";

    private final Backend backend;

    ItemOperations(Backend backend) {
        this.backend = backend;
    }

    List<Operation> all() {
        return List.of(
                new NamedOperation(
                        "PutItem",
                        (input, context) -> write(
                                input,
                                context,
                                ItemWrite.newBuilder()
                                        .setPut(AttributeTrees.attributes(
                                                input.tree().get("Item"))))),
                new NamedOperation(
                        "UpdateItem",
                        (input, context) ->
                                write(input, context, ItemWrite.newBuilder().setUpdate(update(input)))),
                new NamedOperation(
                        "DeleteItem",
                        (input, context) -> write(
                                input,
                                context,
                                ItemWrite.newBuilder()
                                        .setDelete(
                                                AttributeTrees.key(input.tree().get("Key"))))),
                new NamedOperation("GetItem", this::get),
                new NamedOperation("Query", this::query),
                new NamedOperation("Scan", this::scan));
    }

    private static ItemUpdate update(Input input) {
        ItemUpdate.Builder update =
                ItemUpdate.newBuilder().setKey(AttributeTrees.key(input.tree().get("Key")));
        if (input.has("UpdateExpression")) {
            refuse(input, "AttributeUpdates");
            update.addAllChanges(new Expressions(input, "UpdateExpression").changes());
        } else if (input.has("AttributeUpdates")) {
            update.addAllChanges(LegacyParameters.changes(input));
        }
        return update.build();
    }

    private static Optional<Condition> condition(Input input) {
        if (input.has("ConditionExpression")) {
            refuse(input, "Expected");
            return Optional.of(new Expressions(input, "ConditionExpression").condition());
        }
        return input.structure("Expected").tree().isEmpty()
                ? Optional.empty()
                : Optional.of(LegacyParameters.condition(input));
    }

    private CompletionStage<ObjectNode> write(Input input, RequestContext context, ItemWrite.Builder write) {
        String values = input.text("ReturnValues");
        if (values.startsWith("UPDATED_") && !write.hasUpdate()) {
            throw Failures.validation("ReturnValues " + values + " is only for UpdateItem; use NONE or ALL_OLD.");
        }
        condition(input).ifPresent(write::setCondition);
        write.setWhenWritten(returned(values)).setWhenFailed(returned(input.text(WHEN_FAILED)));
        WriteItemsRequest request = WriteItemsRequest.newBuilder()
                .setTableName(TableNames.of(input, context))
                .addWrites(write)
                .build();
        return backend.call(context, TableServiceGrpc.getWriteItemsMethod(), request)
                .thenApply(response -> written(response.getResults(0), write.getUpdate(), input, context));
    }

    /** Renewals, which are most of the writes, ask for nothing. */
    private static ReturnedItem returned(String values) {
        return switch (values) {
            case "ALL_OLD", "UPDATED_OLD" -> ReturnedItem.RETURNED_BEFORE;
            case "ALL_NEW", "UPDATED_NEW" -> ReturnedItem.RETURNED_AFTER;
            default -> ReturnedItem.RETURNED_NOTHING;
        };
    }

    private static ObjectNode written(ItemWriteResult result, ItemUpdate update, Input input, RequestContext context) {
        if (!result.getErrorCode().isEmpty()) {
            throw Failures.of(GrpcErrors.code(result.getErrorCode()), result.getErrorMessage(), context);
        }
        if (result.getConditionFailed()) {
            throw conditionFailed(result, input);
        }
        ObjectNode output = NamedOperation.output();
        switch (input.text("ReturnValues")) {
            case "ALL_OLD" -> add(output, "Attributes", result.hasBefore(), result.getBefore());
            case "ALL_NEW" -> add(output, "Attributes", result.hasAfter(), result.getAfter());
            case "UPDATED_OLD" -> addUpdated(output, result.getBefore(), update);
            case "UPDATED_NEW" -> addUpdated(output, result.getAfter(), update);
            default -> {
                // Nobody asked.
            }
        }
        return output;
    }

    private static void addUpdated(ObjectNode output, Attributes item, ItemUpdate update) {
        Attributes.Builder updated = Attributes.newBuilder();
        for (AttributeChange change : update.getChangesList()) {
            copy(item, change.getPathCount() > 0 ? change.getPathList() : List.of(change.getAttribute()), updated);
        }
        add(output, "Attributes", updated.getValuesCount() > 0, updated.build());
    }

    /** Copies the value at a path, if there is one, with the maps that lead to it. */
    private static void copy(Attributes from, List<String> path, Attributes.Builder to) {
        String name = path.get(0);
        if (!from.containsValues(name)) {
            return;
        }
        if (path.size() == 1) {
            to.putValues(name, from.getValuesOrThrow(name));
            return;
        }
        Attributes.Builder inner = to.getValuesOrDefault(name, AttributeValue.getDefaultInstance()).getM().toBuilder();
        copy(from.getValuesOrThrow(name).getM(), path.subList(1, path.size()), inner);
        if (inner.getValuesCount() > 0) {
            to.putValues(name, AttributeValue.newBuilder().setM(inner).build());
        }
    }

    /** Whoever asked for it learns what the item is, and so who was faster. */
    private static AwsException conditionFailed(ItemWriteResult result, Input input) {
        ObjectNode members = NamedOperation.output();
        if (input.text(WHEN_FAILED).equals("ALL_OLD")) {
            add(members, "Item", result.hasBefore(), result.getBefore());
        }
        return new AwsException("ConditionalCheckFailedException", 400, "The conditional request failed").with(members);
    }

    private static void add(ObjectNode output, String member, boolean present, Attributes item) {
        if (present) {
            output.set(member, AttributeTrees.tree(item));
        }
    }

    private CompletionStage<ObjectNode> get(Input input, RequestContext context) {
        refuse(input, "AttributesToGet");
        Projection projection = new Projection(input);
        ReadItemsRequest request = ReadItemsRequest.newBuilder()
                .setTableName(TableNames.of(input, context))
                .setKey(AttributeTrees.key(input.tree().get("Key")))
                .build();
        return backend.call(context, TableServiceGrpc.getReadItemsMethod(), request)
                .thenApply(found -> {
                    ObjectNode output = NamedOperation.output();
                    found.getItemsList().forEach(item -> output.set("Item", projection.of(item)));
                    return output;
                });
    }

    private CompletionStage<ObjectNode> query(Input input, RequestContext context) {
        refuse(input, "KeyConditions", "QueryFilter");
        if (!input.has("KeyConditionExpression")) {
            throw Failures.validation(
                    "Either the KeyConditions or KeyConditionExpression parameter must be specified in the request.");
        }
        if (input.has("ScanIndexForward") && !input.flag("ScanIndexForward")) {
            throw Failures.validation("ScanIndexForward false is not supported.");
        }
        ItemQuery.Builder query = KeyConditions.query(new Expressions(input, "KeyConditionExpression").condition());
        return read(
                input, context, ReadItemsRequest.newBuilder().setQuery(query.setIndexName(input.text("IndexName"))));
    }

    private CompletionStage<ObjectNode> scan(Input input, RequestContext context) {
        refuse(input, "ScanFilter", "IndexName");
        return read(
                input,
                context,
                ReadItemsRequest.newBuilder()
                        .setScan(ItemScan.newBuilder()
                                .setSegment(input.number("Segment", 0))
                                .setTotalSegments(input.number("TotalSegments", 0))));
    }

    private CompletionStage<ObjectNode> read(Input input, RequestContext context, ReadItemsRequest.Builder request) {
        refuse(input, "AttributesToGet");
        Projection projection = new Projection(input);
        String select = input.text("Select");
        if (input.has(Projection.MEMBER)) {
            if (!List.of("", "SPECIFIC_ATTRIBUTES").contains(select)) {
                throw Failures.validation(
                        "Select " + select + " cannot be combined with a ProjectionExpression; leave it out.");
            }
        } else if (!List.of("", "COUNT", input.has("IndexName") ? "ALL_PROJECTED_ATTRIBUTES" : "ALL_ATTRIBUTES")
                .contains(select)) {
            throw Failures.validation("Select " + select + " is not supported there; use COUNT, or leave it out.");
        }
        request.setTableName(TableNames.of(input, context)).setLimit(input.number("Limit", 0));
        if (input.has("FilterExpression")) {
            request.setFilter(new Expressions(input, "FilterExpression").condition());
        }
        if (input.has("ExclusiveStartKey")) {
            ItemKey start = AttributeTrees.key(input.tree().get("ExclusiveStartKey"));
            if (start.getSecondAttribute().isEmpty()) {
                request.setExclusiveStartKey(start.getValue());
            } else {
                request.setExclusiveStart(start);
            }
        }
        return backend.call(context, TableServiceGrpc.getReadItemsMethod(), request.build())
                .thenApply(page ->
                        select.equals("COUNT") ? page(page, projection).without("Items") : page(page, projection));
    }

    /** A place to go on is the key of an item alone, in an index too. */
    private static ObjectNode page(ReadItemsResponse page, Projection projection) {
        ObjectNode output = NamedOperation.output();
        ArrayNode items = JsonNodeFactory.instance.arrayNode();
        page.getItemsList().forEach(item -> items.add(projection.of(item)));
        output.set("Items", items);
        output.put("Count", items.size());
        output.put("ScannedCount", page.getScannedCount());
        if (page.hasLastEvaluated()) {
            ItemKey last = page.getLastEvaluated();
            ObjectNode key = output.putObject("LastEvaluatedKey");
            key.putObject(last.getAttribute()).put("S", last.getValue());
            key.putObject(last.getSecondAttribute()).put("S", last.getSecondValue());
        } else if (!page.getLastEvaluatedKey().isEmpty()) {
            output.putObject("LastEvaluatedKey")
                    .putObject(page.getKeyAttribute())
                    .put("S", page.getLastEvaluatedKey());
        }
        return output;
    }

    private static void refuse(Input input, String... members) {
        Stream.of(members).filter(input::has).findFirst().ifPresent(member -> {
            throw Failures.validation(
                    member + " is not supported there: tables are for the leases and checkpoints of Kinesis readers.");
        });
    }
}
