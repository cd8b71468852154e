package io.millrace.console;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.millrace.common.error.MillraceException;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.RegistryUnavailableException;
import io.millrace.formats.schema.SchemaType;
import io.millrace.proto.api.v1.DescribeSubjectRequest;
import io.millrace.proto.api.v1.GetRegisteredSchemaRequest;
import io.millrace.proto.api.v1.GetSchemaVersionRequest;
import io.millrace.proto.api.v1.RegisteredSchema;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.SchemaVersion;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The cluster's registry for one page, with the viewer's permissions. After a failure, it asks no more. Not thread-safe. */
final class ViewerRegistry implements Registry {

    /** Binary data that merely begins like a schema ID names another schema in every record. */
    private static final int MAX_REQUESTS = 200;

    private final Viewer viewer;
    private int requests;
    private @Nullable String failure;

    ViewerRegistry(Viewer viewer) {
        this.viewer = viewer;
    }

    @Override
    public Optional<Entry> byId(int id) {
        return schema(GetRegisteredSchemaRequest.newBuilder().setId(id).build());
    }

    @Override
    public Optional<Entry> byGuid(UUID guid) {
        return schema(
                GetRegisteredSchemaRequest.newBuilder().setGuid(guid.toString()).build());
    }

    private Optional<Entry> schema(GetRegisteredSchemaRequest request) {
        return call(RegistryServiceGrpc.getGetRegisteredSchemaMethod(), request).map(ViewerRegistry::entry);
    }

    @Override
    public Optional<Entry> version(String subject, int version) {
        GetSchemaVersionRequest request = GetSchemaVersionRequest.newBuilder()
                .setSubject(subject)
                .setVersion(version)
                .setIncludeDeleted(version != 0)
                .build();
        return call(RegistryServiceGrpc.getGetSchemaVersionMethod(), request)
                .map(SchemaVersion::getSchema)
                .map(ViewerRegistry::entry);
    }

    @Override
    public List<Integer> versions(String subject) {
        DescribeSubjectRequest request = DescribeSubjectRequest.newBuilder()
                .setSubject(subject)
                .setIncludeDeleted(true)
                .build();
        return call(RegistryServiceGrpc.getDescribeSubjectMethod(), request).stream()
                .flatMap(description -> description.getVersionsList().stream())
                .map(version -> version.getVersion())
                .toList();
    }

    @Override
    public Optional<Entry> latest(String subject) {
        return version(subject, 0);
    }

    private <Q extends Message, A> Optional<A> call(MethodDescriptor<Q, A> method, Q request) {
        String reason = ++requests > MAX_REQUESTS ? "the records name too many schemas for one page" : failure;
        if (reason == null) {
            try {
                return viewer.ifFound(method, request);
            } catch (MillraceException e) {
                reason = String.valueOf(e.getMessage());
                failure = reason;
            }
        }
        throw new RegistryUnavailableException(reason);
    }

    private static Entry entry(RegisteredSchema schema) {
        return new Entry(
                schema.getId(),
                switch (schema.getSource().getType()) {
                    case SCHEMA_TYPE_PROTOBUF -> SchemaType.PROTOBUF;
                    case SCHEMA_TYPE_JSON -> SchemaType.JSON;
                    default -> SchemaType.AVRO;
                },
                schema.getSource().getText(),
                schema.getSource().getReferencesList().stream()
                        .map(it -> new Reference(it.getName(), it.getSubject(), it.getVersion()))
                        .toList());
    }
}
