/**
 * The calls for the consumer groups of the Millrace SDK, and those that list, reset and delete groups of any kind.
 */
@NullMarked
package io.millrace.controller.group;

import org.jspecify.annotations.NullMarked;
