/** One history in which real clients write to an aged cluster, while their requests are late and repeated. */
@NullMarked
package io.millrace.chaos.late;

import org.jspecify.annotations.NullMarked;
