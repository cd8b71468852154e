package io.millrace.node.shard;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.removal.Hold;
import java.util.Optional;

/**
 * The part that one group's copy of a shard has in a move (ADR 0101).
 *
 * @param id the ID of the move
 * @param sourceGroup the number of the group that the shard leaves
 * @param sourceEnd in the target, the offset at which the shard left the source
 * @param sourceStable in the target, the stable offset that the source is known to have reached
 * @param hiddenCopiedTo in the target, the hidden ranges of tiered records are copied up to this offset
 */
public record MoveState(long id, Role role, int sourceGroup, long sourceEnd, long sourceStable, long hiddenCopiedTo) {
    /** The state of a shard that does not move. */
    public static final MoveState NONE = new MoveState(0, Role.NONE, 0, 0, 0, 0);

    /** The most tiered objects whose rows are handed over in one log entry. Below feature level 8, there is only one such entry. */
    public static final int OBJECTS_PER_PART = 20_000;

    /** The response of a frozen shard to a new block. */
    public static final AppendOutcome.Refused REJECTION =
            new AppendOutcome.Refused(ErrorCode.NO_LEADER, "The shard is moving to another replica group; try again.");

    /** The names are those of the stored form. */
    public enum Role {
        NONE,
        /** The source's copy, which takes no records and loses none. */
        LEAVING,
        /** The target's copy, which takes no records until the metadata names the target. */
        ADOPTED,
        /** The target's copy, which takes records while the old ones are copied. */
        ARRIVING,
        /**
         * The source's copy before it becomes {@link #LEAVING}. Its blocks may still be uploaded and evicted. Below feature
         * level 8, the copy skips this role.
         */
        TIERING
    }

    /** Returns the state of a shard that its group has frozen. */
    public static MoveState leaving(long id, int sourceGroup, boolean tiering) {
        return new MoveState(id, tiering ? Role.TIERING : Role.LEAVING, sourceGroup, 0, 0, 0);
    }

    /** A shard that is {@link Role#TIERING} counts as {@link Role#LEAVING} too. */
    public boolean is(long moveId, Role wanted) {
        return id == moveId && (wanted == Role.LEAVING ? isLeaving() : role == wanted);
    }

    /** Returns whether this copy's blocks may be uploaded. */
    public boolean allowsTiering() {
        return role == Role.NONE || role == Role.TIERING;
    }

    /** Returns the hold that the move has on this copy. */
    public Optional<Hold> hold() {
        return switch (role) {
            case NONE -> Optional.empty();
            case LEAVING, ADOPTED -> Optional.of(Hold.FROZEN);
            case TIERING -> Optional.of(Hold.TIERING_SOURCE);
            case ARRIVING -> Optional.of(Hold.ARRIVING);
        };
    }

    public boolean isMoving() {
        return role != Role.NONE;
    }

    /** Returns whether the shard may have more records in another group. */
    public boolean isLeaving() {
        return role == Role.LEAVING || role == Role.TIERING;
    }

    /** Returns whether this copy rejects records. */
    public boolean isFrozen() {
        return isLeaving() || role == Role.ADOPTED;
    }

    /** Returns whether the records below the local offset must be read from the source. */
    public boolean needsSource() {
        return role == Role.ADOPTED || role == Role.ARRIVING;
    }

    /** Returns whether a transaction that is open in the source holds readers back. */
    public boolean isHeld() {
        return sourceStable < sourceEnd;
    }

    /** Returns the state of an active target that has come at least this far. */
    public MoveState arriving(long stable, long hiddenTo) {
        return new MoveState(
                id,
                Role.ARRIVING,
                sourceGroup,
                sourceEnd,
                Math.max(sourceStable, stable),
                Math.max(hiddenCopiedTo, hiddenTo));
    }
}
