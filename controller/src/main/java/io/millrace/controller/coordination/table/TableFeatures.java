package io.millrace.controller.coordination.table;

import io.millrace.proto.storage.v1.AttributeTestState;
import io.millrace.proto.storage.v1.ConditionState;
import io.millrace.proto.storage.v1.TableCommand;
import io.millrace.proto.storage.v1.WrittenItem;
import java.util.List;

/** Recognizes the commands that need {@link io.millrace.common.feature.FeatureLevels#TABLE_EXPRESSIONS}. */
public final class TableFeatures {

    /** Names them in a message. */
    public static final String NAME =
            "range keys, a time to live, nested attributes, if_not_exists, or conditions other than = and <> in lease tables";

    private TableFeatures() {}

    public static boolean areUsed(TableCommand command) {
        return !command.getCreate().getRangeAttribute().isEmpty()
                || command.getUpdate().hasExpiryAttribute();
    }

    public static boolean areUsed(List<WrittenItem> writes) {
        return writes.stream().anyMatch(TableFeatures::areUsed);
    }

    private static boolean areUsed(WrittenItem write) {
        return areUsed(write.getCondition())
                || !write.getDelete().getSecondAttribute().isEmpty()
                || !write.getUpdate().getKey().getSecondAttribute().isEmpty()
                || write.getUpdate().getChangesList().stream()
                        .anyMatch(change -> change.hasPutIfAbsent() || change.getNestedCount() > 0);
    }

    private static boolean areUsed(ConditionState condition) {
        AttributeTestState test = condition.getTest();
        return switch (condition.getKindCase()) {
            case TEST -> test.getNestedCount() > 0 || !(test.hasEquals() || test.hasExists() || test.hasDiffers());
            case ALL -> condition.getAll().getConditionsList().stream().anyMatch(TableFeatures::areUsed);
            case ANY -> condition.getAny().getConditionsList().stream().anyMatch(TableFeatures::areUsed);
            case NOT -> true;
            case KIND_NOT_SET -> false;
        };
    }
}
