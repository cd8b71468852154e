/** What servers and those that define deliveries must understand alike: definitions, and names of delivered objects. Pure. */
@NullMarked
package io.millrace.common.delivery;

import org.jspecify.annotations.NullMarked;
