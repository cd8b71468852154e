package io.millrace.mirror.schemas;

import io.millrace.proto.api.v1.CompatibilityLevel;
import io.millrace.proto.api.v1.SchemaSource;
import io.millrace.proto.api.v1.VersionSummary;
import java.util.List;

/** A schema registry that is only read. Its methods block, and throw {@link io.millrace.common.error.MillraceException}. */
public interface SourceRegistry {
    /** Returns all subjects, including the soft-deleted ones, whose IDs records may still carry. */
    List<String> subjects();

    /** Returns the number, the ID, the aliases and the deleted flag of each version of a subject, oldest first. */
    List<VersionSummary> versions(String subject);

    SchemaSource schema(String subject, int version);

    /** Returns the level that is set for a subject, or for the registry if the subject is empty. */
    CompatibilityLevel compatibility(String subject);
}
