/** The interfaces that a destination implements. Each destination has a subpackage; see {@code Destination}. */
@NullMarked
package io.millrace.delivery.destination;

import org.jspecify.annotations.NullMarked;
