/** The one operation of STS that tools call before any other: GetCallerIdentity. */
@NullMarked
package io.millrace.gateway.operation.sts;

import org.jspecify.annotations.NullMarked;
