/** Terminal output shared by all commands: tables, JSON, progress bars, failure messages and exit codes. */
@NullMarked
package io.millrace.cli.terminal;

import org.jspecify.annotations.NullMarked;
