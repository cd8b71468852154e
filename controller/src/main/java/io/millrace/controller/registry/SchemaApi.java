package io.millrace.controller.registry;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.delivery.Schemas;
import io.millrace.common.error.ConstraintMessages;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Response;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.proto.api.v1.DeleteSchemaRequest;
import io.millrace.proto.api.v1.ListSchemasResponse;
import io.millrace.proto.api.v1.PutSchemaRequest;
import io.millrace.proto.api.v1.Schema;
import io.millrace.proto.api.v1.SchemaServiceGrpc;
import io.millrace.proto.api.v1.SchemaSpec;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MoveDefinitionCommand;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** SchemaService on a controller. The leader answers; the others pass the call on to it. Handlers do not block. */
public final class SchemaApi implements BindableService {

    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9_.-]{1,128}");

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final Supplier<RegistryState> registry;

    public SchemaApi(AdminBackend backend, AdminCalls calls, Supplier<RegistryState> registry) {
        this.registry = registry;
        this.backend = backend;
        this.calls = calls;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(SchemaServiceGrpc.getServiceDescriptor())
                .write(SchemaServiceGrpc.getPutSchemaMethod(), this::put, this::shownResponse)
                .read(SchemaServiceGrpc.getDescribeSchemaMethod(), request -> shown(find(request.getName())))
                .read(
                        SchemaServiceGrpc.getListSchemasMethod(),
                        request -> ListSchemasResponse.newBuilder()
                                .addAllSchemas(Schemas.in(backend.image()))
                                .build())
                .write(SchemaServiceGrpc.getDeleteSchemaMethod(), this::delete, this::shownResponse)
                .build();
    }

    private MetadataEntry put(PutSchemaRequest request) {
        if (!NAME.matcher(request.getName()).matches()) {
            throw new MillraceException(
                    ErrorCode.VALIDATION,
                    ConstraintMessages.violation(
                            "name", request.getName(), "satisfy regular expression pattern: " + NAME));
        }
        if (registry.get().isLive(request.getName())
                && Schemas.find(backend.image(), request.getName()).isEmpty()) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_IN_USE,
                    "Schema " + request.getName()
                            + " has versions in another format. Give the column list another name.");
        }
        return MetadataCommands.putDefinition(PutDefinitionCommand.newBuilder()
                .setKind(Schemas.KIND)
                .setName(request.getName())
                .setSeenVersion(Schemas.find(backend.image(), request.getName())
                        .filter(present -> !request.getOnlyNew())
                        .map(DefinitionState::getVersion)
                        .orElse(0L))
                .setSpec(SchemaSpec.newBuilder()
                        .setColumns(columns(request.getSpec().getColumns()))
                        .build()
                        .toByteString())
                .build());
    }

    /** In the form in which all are stored. */
    private static String columns(String written) {
        return parse(written).toString();
    }

    private static io.millrace.common.schema.Schema parse(String written) {
        try {
            return io.millrace.common.schema.Schema.parse(written);
        } catch (IllegalArgumentException wrong) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT, "The schema is invalid: " + wrong.getMessage(), wrong);
        }
    }

    private MetadataEntry delete(DeleteSchemaRequest request) {
        Schema schema = shown(find(request.getName()));
        if (schema.getDeliveryNamesCount() > 0) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_IN_USE,
                    "Schema " + schema.getName() + " is used by delivery "
                            + String.join(", ", schema.getDeliveryNamesList()) + "; delete that first.");
        }
        return MetadataCommands.moveDefinition(MoveDefinitionCommand.newBuilder()
                .setKind(Schemas.KIND)
                .setName(schema.getName())
                .setStage(DefinitionStage.DEFINITION_STAGE_DELETING)
                .build());
    }

    private Schema shownResponse(Response response) {
        return shown(((Response.Defined) response).definition());
    }

    private Schema shown(DefinitionState definition) {
        return Schemas.schema(definition, backend.image());
    }

    private DefinitionState find(String name) {
        return Schemas.find(backend.image(), name).orElseThrow(() -> notFound(name));
    }

    /** Also for deliveries that name one. */
    public static MillraceException notFound(String name) {
        return new MillraceException(
                ErrorCode.RESOURCE_NOT_FOUND,
                "There is no schema " + name + "; create one with `millrace schema put " + name + " FILE`.");
    }
}
