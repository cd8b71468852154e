package io.millrace.gateway.operation.table;

import io.millrace.gateway.operation.backend.Input;

/** Tables as callers name them: by name, or by ARN. */
final class TableNames {

    private static final String IN_ARN = ":table/";

    private TableNames() {}

    static String of(Input input) {
        String name = input.text("TableName");
        return name.startsWith("arn:") ? name.substring(name.indexOf(IN_ARN) + IN_ARN.length()) : name;
    }
}
