package io.millrace.controller.coordination;

import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import io.millrace.proto.storage.v1.AttributesState;
import java.util.Optional;

/**
 * What became of one write of an item.
 *
 * @param kind whether it was done
 * @param refusal why not, when it was refused for another reason than its condition
 * @param before the item before, if there was one
 * @param after the item after, if there is one
 */
public record ItemResult(
        Kind kind, Optional<Refused> refusal, Optional<AttributesState> before, Optional<AttributesState> after) {

    /** Ways for a write to end. */
    public enum Kind {
        /** The item is as the caller wants it. */
        WRITTEN,
        /** The condition did not hold. */
        CONDITION_FAILED,
        /** It cannot be done. */
        REFUSED
    }

    public static ItemResult refused(Refused refusal) {
        return new ItemResult(Kind.REFUSED, Optional.of(refusal), Optional.empty(), Optional.empty());
    }

    public static ItemResult conditionFailed(Optional<AttributesState> item) {
        return new ItemResult(Kind.CONDITION_FAILED, Optional.empty(), item, item);
    }

    public static ItemResult written(Optional<AttributesState> before, Optional<AttributesState> after) {
        return new ItemResult(Kind.WRITTEN, Optional.empty(), before, after);
    }
}
