package io.millrace.access.service;

import static io.millrace.access.service.ActionRules.rule;

import com.google.protobuf.Message;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.DeleteSchemaRequest;
import io.millrace.proto.api.v1.DescribeSchemaRequest;
import io.millrace.proto.api.v1.PutSchemaRequest;
import io.millrace.proto.api.v1.SchemaServiceGrpc;
import java.util.List;
import java.util.function.Function;

/** Declares SchemaService: schemas. */
final class SchemaActions {

    private static final List<ActionRule<?>> RULES = List.of(
            schema("PutSchema", "millrace:PutSchema", PutSchemaRequest::getName),
            schema("DescribeSchema", "millrace:DescribeSchema", DescribeSchemaRequest::getName),
            rule("ListSchemas", "millrace:ListSchemas", (request, names) -> names.schema("*")),
            schema("DeleteSchema", "millrace:DeleteSchema", DeleteSchemaRequest::getName));

    static final PublicService SERVICE =
            new PublicService(SchemaServiceGrpc.getServiceDescriptor(), Handler.CONTROLLER, RULES);

    private SchemaActions() {}

    private static <M extends Message> ActionRule<M> schema(String method, String action, Function<M, String> name) {
        return rule(method, action, (request, names) -> names.schema(name.apply(request)));
    }
}
