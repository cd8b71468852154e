package io.millrace.gateway.operation.table;

import io.millrace.gateway.operation.backend.Failures;
import io.millrace.proto.api.v1.AttributeTest;
import io.millrace.proto.api.v1.Condition;
import io.millrace.proto.api.v1.ItemQuery;
import java.util.List;

/** Divides the key condition of a query into its hash key and the rest. */
final class KeyConditions {

    private KeyConditions() {}

    /** If both parts are equalities, either may be that of the hash key, and the controller tells them apart. */
    static ItemQuery.Builder query(Condition condition) {
        List<Condition> parts = condition.hasAll() ? condition.getAll().getConditionsList() : List.of(condition);
        int hash = parts.get(0).getTest().hasEquals() ? 0 : parts.size() - 1;
        AttributeTest test = parts.get(hash).getTest();
        if (parts.size() > 2 || !test.hasEquals()) {
            throw Failures.validation(
                    "Query key condition not supported: give the value of the hash key, and at most one condition on the range key");
        }
        ItemQuery.Builder query =
                ItemQuery.newBuilder().setAttribute(test.getAttribute()).setValue(test.getEquals());
        return parts.size() == 2 ? query.setRange(parts.get(1 - hash)) : query;
    }
}
