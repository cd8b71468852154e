/** The calls of transactions, from producers and from nodes. */
@NullMarked
package io.millrace.controller.transaction;

import org.jspecify.annotations.NullMarked;
