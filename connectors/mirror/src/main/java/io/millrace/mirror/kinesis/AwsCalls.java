package io.millrace.mirror.kinesis;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.migration.MigrationException;
import java.util.Map;

/** The operations of Kinesis, DynamoDB or Glue, with the inputs and results of their JSON protocol. One thread. */
public interface AwsCalls {
    /**
     * Calls an operation, and backs off while the service throttles it.
     *
     * @throws MillraceException with EXPIRED_ITERATOR, with RESOURCE_NOT_FOUND if Glue lacks something, or with UNAVAILABLE if a later call may succeed
     * @throws MigrationException if the service rejects the call
     */
    JsonNode call(String operation, Map<String, ?> input);
}
