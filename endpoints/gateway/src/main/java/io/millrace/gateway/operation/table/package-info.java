/**
 * What applications of the Kinesis Client Library need beside Kinesis: the part of DynamoDB's API that their leases use, and CloudWatch's
 * for their metrics. Open {@link io.millrace.gateway.operation.table.LibraryOperations} first.
 */
@NullMarked
package io.millrace.gateway.operation.table;

import org.jspecify.annotations.NullMarked;
