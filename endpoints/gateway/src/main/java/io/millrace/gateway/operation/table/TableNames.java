package io.millrace.gateway.operation.table;

import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.resource.ForeignArns;

/** Tables as callers name them: by name, or by ARN. */
final class TableNames {

    private static final String IN_ARN = ":table/";

    private TableNames() {}

    static String of(Input input, RequestContext context) {
        String name = input.text(input.has("ResourceArn") ? "ResourceArn" : "TableName");
        if (!name.startsWith("arn:") || !name.contains(IN_ARN)) {
            return name;
        }
        ForeignArns.problem(name, context).ifPresent(problem -> {
            throw Failures.notFound(problem);
        });
        return name.substring(name.indexOf(IN_ARN) + IN_ARN.length());
    }
}
