package io.millrace.gateway.operation.table;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.proto.api.v1.AttributeChange;
import io.millrace.proto.api.v1.AttributeTest;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Condition;
import io.millrace.proto.api.v1.Conditions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Conditions and changes from before DynamoDB had expressions; the Kinesis Client Library writes its leases with them. */
final class LegacyParameters {

    private LegacyParameters() {}

    /** {@code Expected}. */
    static Condition condition(Input input) {
        Conditions.Builder conditions = Conditions.newBuilder();
        for (Map.Entry<String, JsonNode> expected : input.tree().get("Expected").properties()) {
            conditions.addConditions(Condition.newBuilder().setTest(test(expected)));
        }
        return input.text("ConditionalOperator").equals("OR")
                ? Condition.newBuilder().setAny(conditions).build()
                : Condition.newBuilder().setAll(conditions).build();
    }

    private static AttributeTest test(Map.Entry<String, JsonNode> expected) {
        AttributeTest.Builder test = AttributeTest.newBuilder().setAttribute(expected.getKey());
        JsonNode rule = expected.getValue();
        String operator = rule.path("ComparisonOperator").asText("");
        if (operator.isEmpty()) {
            return rule.has("Value")
                    ? test.setEquals(AttributeTrees.value(rule.get("Value"))).build()
                    : test.setExists(rule.path("Exists").asBoolean(true)).build();
        }
        return switch (operator) {
            case "NULL" -> test.setExists(false).build();
            case "NOT_NULL" -> test.setExists(true).build();
            case "EQ" -> test.setEquals(compared(rule)).build();
            case "NE" -> test.setDiffers(compared(rule)).build();
            case "LT" -> test.setLess(compared(rule)).build();
            case "LE" -> test.setAtMost(compared(rule)).build();
            case "GT" -> test.setGreater(compared(rule)).build();
            case "GE" -> test.setAtLeast(compared(rule)).build();
            case "BEGINS_WITH" -> test.setBeginsWith(compared(rule)).build();
            default ->
                throw Failures.validation(
                        "ComparisonOperator " + operator
                                + " is not supported; lease tables support EQ, NE, LT, LE, GT, GE, BEGINS_WITH, NULL and NOT_NULL.");
        };
    }

    /** Both members may hold the value; the KCL 1 takes the older one. */
    private static AttributeValue compared(JsonNode rule) {
        return AttributeTrees.value(
                rule.has("Value")
                        ? rule.get("Value")
                        : rule.path("AttributeValueList").path(0));
    }

    /** {@code AttributeUpdates}. */
    static List<AttributeChange> changes(Input input) {
        List<AttributeChange> changes = new ArrayList<>();
        for (Map.Entry<String, JsonNode> update :
                input.tree().get("AttributeUpdates").properties()) {
            changes.add(change(update.getKey(), update.getValue()));
        }
        return changes;
    }

    private static AttributeChange change(String attribute, JsonNode update) {
        AttributeChange.Builder change = AttributeChange.newBuilder().setAttribute(attribute);
        String action = update.path("Action").asText("PUT");
        if (action.equals("DELETE") && !update.has("Value")) {
            return change.setRemove(true).build();
        }
        return switch (action) {
            case "PUT" ->
                change.setPut(AttributeTrees.value(update.path("Value"))).build();
            case "ADD" ->
                change.setAdd(Expressions.number(AttributeTrees.value(update.path("Value"))))
                        .build();
            default ->
                throw Failures.validation("Action " + action + " of attribute " + attribute
                        + " is not supported; lease tables support PUT, ADD of a number, and DELETE without a value.");
        };
    }
}
