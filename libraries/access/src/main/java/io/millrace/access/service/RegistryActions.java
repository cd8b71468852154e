package io.millrace.access.service;

import static io.millrace.access.service.Call.harmless;

import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.SchemaSource;
import java.util.List;

/** Declares RegistryService. Subjects have the same resource names as column lists. */
final class RegistryActions {

    private static final String DESCRIBE = "millrace:DescribeSchema";
    private static final String REGISTER = "millrace:RegisterSchema";
    private static final String CONFIGURE = "millrace:ConfigureSchema";

    static final PublicService SERVICE = new PublicService(
            RegistryServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            // Whoever chooses IDs affects all subjects.
            harmless(RegistryServiceGrpc.getRegisterSchemaMethod())
                    .needsSome(
                            List.of(REGISTER, CONFIGURE),
                            it -> it.getId() == 0 && it.getCompatibilityValue() == 0
                                    ? List.of(REGISTER)
                                    : List.of(REGISTER, CONFIGURE),
                            (it, names) -> subject(it.getSubject(), names))
                    .needsComputed(List.of(DESCRIBE), (it, names) -> references(it.getSource(), names))
                    .logs("subject id version only_new compatibility !normalize")
                    .logsIn("SchemaSource", "!type !text")
                    .logsIn("SchemaReference", "name subject version"),
            // A GUID has one meaning for the readers of all subjects, and nothing shows whose it is.
            harmless(RegistryServiceGrpc.getImportSchemaGuidMethod())
                    .needs(REGISTER, (it, names) -> subject(it.getSubject(), names))
                    .needs(CONFIGURE, (it, names) -> subject(it.getSubject(), names))
                    .needs(CONFIGURE, (it, names) -> names.schema("*"))
                    .needsComputed(List.of(DESCRIBE), (it, names) -> references(it.getSource(), names))
                    .since(FeatureLevels.SCHEMA_ALIASES, "the GUIDs of other schema registries")
                    .logs("subject version guid"),
            harmless(RegistryServiceGrpc.getFindSchemaVersionMethod())
                    .needs(DESCRIBE, (it, names) -> subject(it.getSubject(), names))
                    .needsComputed(List.of(DESCRIBE), (it, names) -> references(it.getSource(), names))
                    .carriesData()
                    .logs("subject !normalize !include_deleted !serialized"),
            harmless(RegistryServiceGrpc.getCheckSchemaMethod())
                    .needs(DESCRIBE, (it, names) -> subject(it.getSubject(), names))
                    .needsComputed(List.of(DESCRIBE), (it, names) -> references(it.getSource(), names))
                    .logs("subject version !normalize"),
            // Only the controller knows the subjects of an ID, so it checks the permission.
            harmless(RegistryServiceGrpc.getGetRegisteredSchemaMethod())
                    .needsComputed(List.of(DESCRIBE), (it, names) -> List.of())
                    .carriesData()
                    .logs("id guid !serialized !include_versions !only_first_version"),
            harmless(RegistryServiceGrpc.getGetSchemaVersionMethod())
                    .needs(DESCRIBE, (it, names) -> subject(it.getSubject(), names))
                    .carriesData()
                    .logs("subject version !include_deleted !serialized"),
            harmless(RegistryServiceGrpc.getListSubjectsMethod())
                    .needs("millrace:ListSchemas", (it, names) -> names.schema("*"))
                    .logs("prefix include_deleted after")
                    .routine(),
            // The controller leaves out the subjects that the caller may not describe.
            harmless(RegistryServiceGrpc.getListSchemaVersionsMethod())
                    .needs("millrace:ListSchemas", (it, names) -> names.schema("*"))
                    .needsComputed(List.of(DESCRIBE), (it, names) -> List.of())
                    .carriesData()
                    .logs(
                            "prefix !include_deleted !latest_only !serialized !after_subject !after_version !skip !limit"),
            harmless(RegistryServiceGrpc.getDescribeSubjectMethod())
                    .needs(DESCRIBE, (it, names) -> subject(it.getSubject(), names))
                    .logs("subject !include_deleted")
                    .routine(),
            harmless(RegistryServiceGrpc.getDeleteSubjectMethod())
                    .needs("millrace:DeleteSchema", (it, names) -> subject(it.getSubject(), names))
                    .logs("subject version permanent"),
            harmless(RegistryServiceGrpc.getGetRegistryConfigMethod())
                    .needs(DESCRIBE, (it, names) -> subject(it.getSubject(), names))
                    .logs("subject")
                    .routine(),
            harmless(RegistryServiceGrpc.getUpdateRegistryConfigMethod())
                    .needs(CONFIGURE, (it, names) -> subject(it.getSubject(), names))
                    .logs("subject compatibility mode normalize force"));

    private RegistryActions() {}

    private static List<Permission> references(SchemaSource source, ResourceNames names) {
        return source.getReferencesList().stream()
                .map(reference -> new Permission(DESCRIBE, names.schema(reference.getSubject())))
                .distinct()
                .toList();
    }

    /** The empty subject stands for all of them. */
    private static String subject(String name, ResourceNames names) {
        return names.schema(name.isEmpty() ? "*" : name);
    }
}
