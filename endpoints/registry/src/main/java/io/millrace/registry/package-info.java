/** Serves the REST API of the Confluent Schema Registry and the produce call of its REST Proxy, and translates them to the public gRPC API. */
@NullMarked
package io.millrace.registry;

import org.jspecify.annotations.NullMarked;
