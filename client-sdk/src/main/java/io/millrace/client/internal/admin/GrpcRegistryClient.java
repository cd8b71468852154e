package io.millrace.client.internal.admin;

import io.millrace.client.internal.net.BlockingCalls;
import io.millrace.client.registry.CompatibilityLevel;
import io.millrace.client.registry.RegisteredSchema;
import io.millrace.client.registry.RegistryClient;
import io.millrace.client.registry.RegistryMode;
import io.millrace.client.registry.RegistrySettings;
import io.millrace.client.registry.SchemaSource;
import io.millrace.client.registry.SchemaVersion;
import io.millrace.client.registry.SubjectSummary;
import io.millrace.client.registry.VersionSummary;
import io.millrace.proto.api.v1.CheckSchemaRequest;
import io.millrace.proto.api.v1.DeleteSubjectRequest;
import io.millrace.proto.api.v1.DescribeSubjectRequest;
import io.millrace.proto.api.v1.GetRegisteredSchemaRequest;
import io.millrace.proto.api.v1.GetRegistryConfigRequest;
import io.millrace.proto.api.v1.GetSchemaVersionRequest;
import io.millrace.proto.api.v1.ImportSchemaGuidRequest;
import io.millrace.proto.api.v1.ListSubjectsRequest;
import io.millrace.proto.api.v1.ListSubjectsResponse;
import io.millrace.proto.api.v1.RegisterSchemaRequest;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.RegistryServiceGrpc.RegistryServiceStub;
import io.millrace.proto.api.v1.UpdateRegistryConfigRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** {@link RegistryClient} over RegistryService. Holds no state. */
public final class GrpcRegistryClient extends ServiceCalls<RegistryServiceStub> implements RegistryClient {

    public GrpcRegistryClient(BlockingCalls calls, Duration timeout) {
        super(calls, timeout, RegistryServiceGrpc::newStub);
    }

    @Override
    public SchemaVersion register(String subject, SchemaSource source) {
        return importVersion(subject, source, 0, 0);
    }

    @Override
    public SchemaVersion importVersion(String subject, SchemaSource source, int id, int version) {
        return RegistryMessages.version(call(
                RegisterSchemaRequest.newBuilder()
                        .setSubject(subject)
                        .setSource(RegistryMessages.message(source))
                        .setId(id)
                        .setVersion(version)
                        .build(),
                RegistryServiceStub::registerSchema));
    }

    @Override
    public SchemaVersion importGuid(String subject, SchemaSource source, UUID guid, int version) {
        return RegistryMessages.version(call(
                ImportSchemaGuidRequest.newBuilder()
                        .setSubject(subject)
                        .setSource(RegistryMessages.message(source))
                        .setGuid(guid.toString())
                        .setVersion(version)
                        .build(),
                RegistryServiceStub::importSchemaGuid));
    }

    @Override
    public List<String> check(String subject, SchemaSource source) {
        return List.copyOf(read(
                        CheckSchemaRequest.newBuilder()
                                .setSubject(subject)
                                .setSource(RegistryMessages.message(source))
                                .build(),
                        RegistryServiceStub::checkSchema)
                .getProblemsList());
    }

    @Override
    public RegisteredSchema schema(int id) {
        return schema(GetRegisteredSchemaRequest.newBuilder().setId(id));
    }

    @Override
    public RegisteredSchema schema(UUID guid) {
        return schema(GetRegisteredSchemaRequest.newBuilder().setGuid(guid.toString()));
    }

    private RegisteredSchema schema(GetRegisteredSchemaRequest.Builder request) {
        return RegistryMessages.schema(read(request.build(), RegistryServiceStub::getRegisteredSchema));
    }

    @Override
    public SchemaVersion version(String subject, int version) {
        return RegistryMessages.version(read(
                GetSchemaVersionRequest.newBuilder()
                        .setSubject(subject)
                        .setVersion(version)
                        .setIncludeDeleted(version != 0)
                        .build(),
                RegistryServiceStub::getSchemaVersion));
    }

    @Override
    public SchemaVersion latest(String subject) {
        return version(subject, 0);
    }

    @Override
    public List<SubjectSummary> subjects(boolean includeDeleted) {
        List<SubjectSummary> subjects = new ArrayList<>();
        ListSubjectsRequest.Builder request = ListSubjectsRequest.newBuilder().setIncludeDeleted(includeDeleted);
        while (true) {
            ListSubjectsResponse page = read(request.build(), RegistryServiceStub::listSubjects);
            page.getSubjectsList().forEach(subject -> subjects.add(RegistryMessages.subject(subject)));
            if (!page.getHasMore()) {
                return List.copyOf(subjects);
            }
            request.setAfter(subjects.get(subjects.size() - 1).subject());
        }
    }

    @Override
    public List<VersionSummary> versions(String subject, boolean includeDeleted) {
        return read(
                        DescribeSubjectRequest.newBuilder()
                                .setSubject(subject)
                                .setIncludeDeleted(includeDeleted)
                                .build(),
                        RegistryServiceStub::describeSubject)
                .getVersionsList()
                .stream()
                .map(RegistryMessages::summary)
                .toList();
    }

    @Override
    public List<Integer> delete(String subject, boolean permanent) {
        return call(
                        DeleteSubjectRequest.newBuilder()
                                .setSubject(subject)
                                .setPermanent(permanent)
                                .build(),
                        RegistryServiceStub::deleteSubject)
                .getVersionsList();
    }

    @Override
    public void deleteVersion(String subject, int version, boolean permanent) {
        if (version < 1) {
            throw new IllegalArgumentException("The version must be at least 1, but is " + version + ".");
        }
        var unused = call(
                DeleteSubjectRequest.newBuilder()
                        .setSubject(subject)
                        .setVersion(version)
                        .setPermanent(permanent)
                        .build(),
                RegistryServiceStub::deleteSubject);
    }

    @Override
    public RegistrySettings settings(String subject) {
        return RegistryMessages.settings(read(
                        GetRegistryConfigRequest.newBuilder()
                                .setSubject(subject)
                                .build(),
                        RegistryServiceStub::getRegistryConfig)
                .getEffective());
    }

    @Override
    public void setCompatibility(String subject, CompatibilityLevel level) {
        update(subject, UpdateRegistryConfigRequest.newBuilder().setCompatibility(RegistryMessages.message(level)));
    }

    @Override
    public void setMode(String subject, RegistryMode mode, boolean force) {
        update(
                subject,
                UpdateRegistryConfigRequest.newBuilder()
                        .setMode(RegistryMessages.message(mode))
                        .setForce(force));
    }

    @Override
    public void resetSettings(String subject) {
        update(
                subject,
                UpdateRegistryConfigRequest.newBuilder()
                        .setCompatibilityValue(0)
                        .setModeValue(0));
    }

    private void update(String subject, UpdateRegistryConfigRequest.Builder request) {
        var unused = call(request.setSubject(subject).build(), RegistryServiceStub::updateRegistryConfig);
    }
}
