/** The commands that take, verify and restore backups, and check the tier. */
@NullMarked
package io.millrace.cli.backup;

import org.jspecify.annotations.NullMarked;
