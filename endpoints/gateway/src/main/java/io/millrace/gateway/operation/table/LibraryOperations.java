package io.millrace.gateway.operation.table;

import io.millrace.gateway.model.ServiceModel;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.backend.OfService;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The operations of DynamoDB and CloudWatch. Those of DynamoDB that lease tables do not need say so. */
public final class LibraryOperations {

    private final Backend backend;

    public LibraryOperations(Backend backend) {
        this.backend = backend;
    }

    public List<Operation> all() {
        ServiceModel dynamoDb = ServiceModel.dynamoDb();
        List<Operation> offered = new ArrayList<>(new TableOperations(backend).all());
        offered.addAll(new ItemOperations(backend).all());
        Set<String> names = offered.stream().map(Operation::name).collect(Collectors.toSet());
        List<Operation> all = new ArrayList<>();
        offered.forEach(operation -> all.add(new OfService(dynamoDb, operation)));
        dynamoDb.operations().keySet().stream()
                .filter(name -> !names.contains(name))
                .forEach(name -> all.add(new OfService(dynamoDb, missing(name))));
        all.add(new OfService(ServiceModel.cloudWatch(), new MetricOperation(backend).operation()));
        return all;
    }

    private static Operation missing(String operation) {
        return new NamedOperation(operation, (input, context) -> {
            throw Failures.validation(operation + " is not supported: Millrace provides DynamoDB tables only for"
                    + " the leases and checkpoints of Kinesis readers, not as a database.");
        });
    }
}
