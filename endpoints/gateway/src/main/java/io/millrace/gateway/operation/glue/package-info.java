/** The calls that the serializers of AWS Glue make, served from the cluster's schema registry. */
@NullMarked
package io.millrace.gateway.operation.glue;

import org.jspecify.annotations.NullMarked;
