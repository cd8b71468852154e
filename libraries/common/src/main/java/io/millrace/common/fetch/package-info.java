/** Memory that the Kafka port lends to the node of its server, so that fetched records are not copied on their way. */
@NullMarked
package io.millrace.common.fetch;

import org.jspecify.annotations.NullMarked;
