package io.millrace.simulation.model;

/** What can be wrong in the model's rules; the search must find a way to harm for each. */
enum Mistake {
    NONE,
    /** The child is opened when one parent is sealed. */
    OPENED_AFTER_ONE_SEAL,
    /** A sealed shard refuses a record that it has: its producer takes it to the child too. */
    SEALED_SHARD_FORGETS,
    /** A sealed shard takes what was on its way. */
    SEALED_SHARD_ACCEPTS,
    /** A checkpoint claims one entry more than it has. */
    CHECKPOINT_OFF_BY_ONE,
    /** A checkpoint does not say that the shard is sealed. */
    CHECKPOINT_WITHOUT_SEAL,
    /** After a crash a replica goes on behind what it had applied, not behind what it had stored. */
    CRASH_KEEPS_POSITION,
    /** A producer takes a lost answer for a refusal. */
    LOST_ANSWER_IS_REFUSAL,
    /** A reader begins the child after one parent. */
    CHILD_READ_AFTER_ONE_PARENT(State.first(2, 1, 0)),
    /** A reader takes a shard for ended because the metadata says so, whatever its replica has. */
    END_BY_METADATA(State.first(2, 1, 0));

    private final State shownBy;

    Mistake() {
        this(State.first(1, 1, 1));
    }

    Mistake(State shownBy) {
        this.shownBy = shownBy;
    }

    /** A small world in which it does harm. */
    State shownBy() {
        return shownBy;
    }
}
