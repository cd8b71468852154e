package io.millrace.mirror.kinesis;

import io.millrace.mirror.migration.MigrationException;
import java.util.List;

/**
 * What a migration from Kinesis does about the schemas of AWS Glue.
 *
 * @param registries those to copy; if there are none, all are copied as soon as a record names a schema
 * @param skip whether the records' schemas are neither checked nor copied
 * @param acceptMissing whether the migration succeeds although schemas are missing
 */
public record GlueSettings(AwsCalls glue, List<String> registries, boolean skip, boolean acceptMissing) {

    /** Stands for Glue if the source is not Amazon's Kinesis, whose credentials must not be sent to Amazon. */
    public static final AwsCalls NO_ENDPOINT = (operation, input) -> {
        throw new MigrationException("With --kinesis-url, Amazon's endpoint for Glue is not used. Add --glue-url.");
    };

    /** The defaults for such a source. */
    public static final GlueSettings WITHOUT_ENDPOINT = new GlueSettings(NO_ENDPOINT, List.of(), false, false);
}
