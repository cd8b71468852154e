package io.millrace.controller.table.state;

import io.millrace.proto.storage.v1.AttributeState;
import io.millrace.proto.storage.v1.AttributeTestState;
import io.millrace.proto.storage.v1.AttributesState;
import io.millrace.proto.storage.v1.ConditionState;
import io.millrace.proto.storage.v1.ConditionsState;

/** Whether a condition holds. */
public final class ItemConditions {

    private ItemConditions() {}

    /**
     * Judges an item.
     *
     * @param item without attributes when there is none
     */
    public static boolean hold(ConditionState condition, AttributesState item) {
        return switch (condition.getKindCase()) {
            case TEST -> holds(condition.getTest(), item);
            case ALL -> !anyIs(false, condition.getAll(), item);
            case ANY -> anyIs(true, condition.getAny(), item);
            case NOT -> !hold(condition.getNot(), item);
            case KIND_NOT_SET ->
                throw new IllegalArgumentException("a condition was written by a newer version; upgrade this server");
        };
    }

    private static boolean anyIs(boolean truth, ConditionsState parts, AttributesState item) {
        for (ConditionState part : parts.getConditionsList()) {
            if (hold(part, item) == truth) {
                return true;
            }
        }
        return false;
    }

    private static boolean holds(AttributeTestState test, AttributesState item) {
        AttributeState value = item.getValuesMap().get(test.getAttribute());
        for (String name : test.getNestedList()) {
            value = value == null ? null : value.getM().getValuesMap().get(name);
        }
        return switch (test.getExpectedCase()) {
            case EQUALS -> value != null && AttributeValues.same(value, test.getEquals());
            case EXISTS -> test.getExists() == (value != null);
            case DIFFERS -> value == null || !AttributeValues.same(value, test.getDiffers());
            case LESS -> value != null && AttributeValues.ordered(value, test.getLess(), order -> order < 0);
            case AT_MOST -> value != null && AttributeValues.ordered(value, test.getAtMost(), order -> order <= 0);
            case GREATER -> value != null && AttributeValues.ordered(value, test.getGreater(), order -> order > 0);
            case AT_LEAST -> value != null && AttributeValues.ordered(value, test.getAtLeast(), order -> order >= 0);
            case BEGINS_WITH -> value != null && AttributeValues.beginsWith(value, test.getBeginsWith());
            case TYPE -> value != null && AttributeValues.type(value).equals(test.getType());
            case EXPECTED_NOT_SET ->
                throw new IllegalArgumentException("a test was written by a newer version; upgrade this server");
        };
    }
}
