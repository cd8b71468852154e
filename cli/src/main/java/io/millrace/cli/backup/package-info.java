/** Backup of a whole cluster, and restore into new servers (ADR 0028). */
@NullMarked
package io.millrace.cli.backup;

import org.jspecify.annotations.NullMarked;
