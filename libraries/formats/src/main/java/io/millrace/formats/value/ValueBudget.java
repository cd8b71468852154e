package io.millrace.formats.value;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits the memory of converted rows, and notes the values that their columns do not keep exactly. An empty object gets every member of
 * its type, so a small record can grow a lot. Not thread-safe.
 */
public final class ValueBudget {
    private static final int MAX_MIB = 32;
    private static final int BYTES_PER_MEMBER = 4;

    private final boolean expectsAllMembers;
    private long bytes;
    private String column = "";
    private Map<String, Integer> losses = Map.of();

    /** Creates a budget for columns that select members. */
    public ValueBudget() {
        this(false);
    }

    /** Creates a budget with the choice that {@link RowOptions} describes. */
    public ValueBudget(boolean expectsAllMembers) {
        this.expectsAllMembers = expectsAllMembers;
    }

    /** Returns how many values were affected by each loss. A loss is a clause that quotes no value. */
    public Map<String, Integer> losses() {
        return losses;
    }

    public boolean expectsAllMembers() {
        return expectsAllMembers;
    }

    /** Notes a loss of the row as a whole. */
    public void addLoss(String clause) {
        if (losses.isEmpty()) {
            losses = new LinkedHashMap<>();
        }
        losses.merge(clause, 1, Integer::sum);
    }

    void beginColumn(String name) {
        column = name;
    }

    /** @param verb what the current column does, such as "rounds numbers" */
    void addColumnLoss(String verb) {
        addLoss("column '" + column + "' " + verb);
    }

    void addMembers(int count) throws MisfitException {
        bytes += (long) count * BYTES_PER_MEMBER;
        if (bytes > MAX_MIB << 20) {
            throw new MisfitException(
                    "the rows of the payload take more than " + MAX_MIB + " MiB; send smaller records");
        }
    }
}
