package io.millrace.client.registry;

import java.util.List;
import java.util.UUID;

/**
 * Registers and finds Avro, Protobuf and JSON schemas. Nothing is cached.
 *
 * <p>Every method blocks until the response arrives or the client's admin timeout expires, and reports failures by
 * throwing {@link io.millrace.common.error.MillraceException}, with RESOURCE_NOT_FOUND for a missing subject, version or
 * schema. Instances are thread-safe.
 */
public interface RegistryClient {

    /**
     * Adds a version to a subject, or finds the version that already has this schema.
     *
     * @param subject the subject
     * @param source the schema
     * @return the version
     * @throws io.millrace.common.error.MillraceException with INVALID_ARGUMENT if the schema is invalid or incompatible
     */
    SchemaVersion register(String subject, SchemaSource source);

    /**
     * Adds a version with the ID and number that it has in another registry. The subject must be in IMPORT mode.
     *
     * @param subject the subject
     * @param source the schema
     * @param id the ID to keep
     * @param version the version to keep; 0 means the next one
     * @return the version
     */
    SchemaVersion importVersion(String subject, SchemaSource source, int id, int version);

    /**
     * Adds a version with the GUID that it has in another registry, or only adds the GUID if the version exists. {@link #schema(UUID)}
     * then also finds the schema by that GUID. The mode need not be IMPORT, and compatibility is not checked.
     *
     * @param subject the subject
     * @param source the schema
     * @param guid the GUID to keep, such as the ID of a version in AWS Glue
     * @param version the version to keep; 0 means the one that has this schema, or else the next one
     * @return the version
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if the GUID or the version has another schema
     */
    SchemaVersion importGuid(String subject, SchemaSource source, UUID guid, int version);

    /**
     * Checks whether a schema could be registered under the compatibility level of a subject.
     *
     * @param subject the subject
     * @param source the schema
     * @return one sentence for each incompatible change; empty if the schema is compatible
     */
    List<String> check(String subject, SchemaSource source);

    /**
     * Returns the schema with an ID, even if its versions are soft-deleted.
     *
     * @param id the ID that a record carries
     * @return the schema
     */
    RegisteredSchema schema(int id);

    /**
     * Returns the schema with a GUID, even if its versions are soft-deleted.
     *
     * @param guid the GUID that a record carries
     * @return the schema
     */
    RegisteredSchema schema(UUID guid);

    /**
     * Returns a version of a subject, even if it is soft-deleted.
     *
     * @param subject the subject
     * @param version the version, from 1
     * @return the version
     */
    SchemaVersion version(String subject, int version);

    /**
     * Returns the latest version of a subject that is not deleted.
     *
     * @param subject the subject
     * @return the version
     */
    SchemaVersion latest(String subject);

    /**
     * Lists all subjects.
     *
     * @param includeDeleted whether to list subjects whose versions are all soft-deleted
     * @return the subjects, sorted by name
     */
    List<SubjectSummary> subjects(boolean includeDeleted);

    /**
     * Lists the versions of a subject.
     *
     * @param subject the subject
     * @param includeDeleted whether to list soft-deleted versions
     * @return the versions, oldest first
     */
    List<VersionSummary> versions(String subject, boolean includeDeleted);

    /**
     * Deletes all versions of a subject.
     *
     * @param subject the subject
     * @param permanent false to hide the versions while their IDs keep working; true to remove soft-deleted ones for good
     * @return the deleted versions
     */
    List<Integer> delete(String subject, boolean permanent);

    /**
     * Deletes one version of a subject.
     *
     * @param subject the subject
     * @param version the version, from 1
     * @param permanent as in {@link #delete(String, boolean)}
     */
    void deleteVersion(String subject, int version, boolean permanent);

    /**
     * Returns the settings that apply to a subject or to the registry.
     *
     * @param subject the subject, which need not exist; the empty string means the registry
     * @return the settings
     */
    RegistrySettings settings(String subject);

    /**
     * Sets the compatibility level of a subject or of the registry.
     *
     * @param subject the subject, which need not exist; the empty string means the registry
     * @param level the level
     */
    void setCompatibility(String subject, CompatibilityLevel level);

    /**
     * Sets the mode of a subject or of the registry.
     *
     * @param subject the subject, which need not exist; the empty string means the registry
     * @param mode the mode
     * @param force whether IMPORT is allowed although versions exist
     */
    void setMode(String subject, RegistryMode mode, boolean force);

    /**
     * Removes the settings of a subject, so that it follows the registry, or restores the defaults of the registry.
     *
     * @param subject the subject, which need not exist; the empty string means the registry
     */
    void resetSettings(String subject);
}
