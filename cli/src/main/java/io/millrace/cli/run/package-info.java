/** Files of commands, which define the resources of a cluster. */
@NullMarked
package io.millrace.cli.run;

import org.jspecify.annotations.NullMarked;
