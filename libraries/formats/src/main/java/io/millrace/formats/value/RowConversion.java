package io.millrace.formats.value;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts objects and whole rows. Members without a column are left out, and columns without a member are null. Thread-safe. */
public final class RowConversion implements Conversion {
    private final List<String> names;
    private final Conversion[] columns;
    private final Members members;

    public RowConversion(List<String> names, List<Conversion> columns) {
        this.names = names;
        this.columns = columns.toArray(Conversion[]::new);
        members = new Members(names, column -> true);
    }

    /** Returns the unconverted value or a missing node for each column. */
    public JsonNode[] members(JsonNode object) throws MisfitException {
        return members.of(Conversions.object(object));
    }

    /** Returns the same for a payload, or null unless it is one object that cannot be an envelope. */
    public JsonNode @Nullable [] members(JsonParser payload) throws IOException, MisfitException {
        return members.of(payload);
    }

    @Override
    public List<@Nullable Object> convert(JsonNode object, ValueBudget budget) throws MisfitException {
        JsonNode opened = Conversions.object(object);
        JsonNode[] values = members.of(opened);
        if (budget.expectsAllMembers() && members.leavesOut(opened)) {
            budget.addColumnLoss("leaves out members that the subject does not declare");
        }
        return convert(values, budget, false);
    }

    /** Converts a whole row, which has a value or a missing node for each column. */
    public List<@Nullable Object> convert(JsonNode[] values, ValueBudget budget) throws MisfitException {
        return convert(values, budget, true);
    }

    private List<@Nullable Object> convert(JsonNode[] values, ValueBudget budget, boolean isRow)
            throws MisfitException {
        budget.addMembers(values.length);
        List<@Nullable Object> row = new ArrayList<>(values.length);
        for (int i = 0; i < values.length; i++) {
            if (isRow) {
                budget.beginColumn(names.get(i));
            }
            try {
                row.add(columns[i].convert(values[i], budget));
            } catch (MisfitException e) {
                throw e.within(names.get(i));
            }
        }
        return row;
    }
}
