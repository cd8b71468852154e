/** What the workers of consumer groups and their coordinator share. */
@NullMarked
package io.millrace.common.group;

import org.jspecify.annotations.NullMarked;
