package io.millrace.access.service;

import static io.millrace.access.service.Call.harmless;

import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.SchemaServiceGrpc;

/** Declares SchemaService: schemas. */
final class SchemaActions {

    static final PublicService SERVICE = new PublicService(
            SchemaServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            harmless(SchemaServiceGrpc.getPutSchemaMethod())
                    .needs("millrace:PutSchema", (it, names) -> names.schema(it.getName()))
                    .logs("name only_new")
                    .logsIn("SchemaSpec", "columns"),
            harmless(SchemaServiceGrpc.getDescribeSchemaMethod())
                    .needs("millrace:DescribeSchema", (it, names) -> names.schema(it.getName()))
                    .logs("name")
                    .routine(),
            harmless(SchemaServiceGrpc.getListSchemasMethod())
                    .needs("millrace:ListSchemas", (it, names) -> names.schema("*"))
                    .routine(),
            harmless(SchemaServiceGrpc.getDeleteSchemaMethod())
                    .needs("millrace:DeleteSchema", (it, names) -> names.schema(it.getName()))
                    .logs("name"));

    private SchemaActions() {}
}
