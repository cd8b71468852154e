/** {@code millrace user}, {@code policy} and {@code access-key}: the commands for access control. */
@NullMarked
package io.millrace.cli.access;

import org.jspecify.annotations.NullMarked;
