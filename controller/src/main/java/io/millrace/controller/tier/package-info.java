/** Describes tiered storage from the reports of the nodes. */
@NullMarked
package io.millrace.controller.tier;

import org.jspecify.annotations.NullMarked;
