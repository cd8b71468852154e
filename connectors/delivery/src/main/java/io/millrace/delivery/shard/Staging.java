package io.millrace.delivery.shard;

/**
 * The part of a plan that names the staged copy of a range's objects. The copy lies in a folder of the error output.
 *
 * @param folder the length of that folder's name, with which the name of the range's dead letters begins; a lease has no room for the name itself
 * @param id tells the copies of different holders apart
 * @param complete whether the copy is stored, and therefore binds every holder
 */
record Staging(int folder, String id, boolean complete) {

    /** Query engines ignore names that begin with a dot. */
    static final String NAME = ".staged-";

    String key(RangePlan plan) {
        return plan.deadLetterKey().substring(0, folder) + NAME + id;
    }

    Staging completed() {
        return new Staging(folder, id, true);
    }
}
