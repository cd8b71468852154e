/** Options and arguments that commands of several subjects share. */
@NullMarked
package io.millrace.cli.option;

import org.jspecify.annotations.NullMarked;
