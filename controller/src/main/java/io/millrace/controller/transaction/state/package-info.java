/** Transactional IDs as the metadata log has them. Pure. */
@NullMarked
package io.millrace.controller.transaction.state;

import org.jspecify.annotations.NullMarked;
