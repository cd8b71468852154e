/** Takes, verifies and restores backups. */
@NullMarked
package io.millrace.backup;

import org.jspecify.annotations.NullMarked;
