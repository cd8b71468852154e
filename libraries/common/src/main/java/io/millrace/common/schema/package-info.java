/** Schemas of records: which columns they become, as people write them down. Pure. */
@NullMarked
package io.millrace.common.schema;

import org.jspecify.annotations.NullMarked;
