/** {@code millrace group} and {@code consumer}: consumer groups and registered consumers. */
@NullMarked
package io.millrace.cli.group;

import org.jspecify.annotations.NullMarked;
