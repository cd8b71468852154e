/** Names of delivered objects. They follow from the records and never from the clock. */
@NullMarked
package io.millrace.delivery.name;

import org.jspecify.annotations.NullMarked;
