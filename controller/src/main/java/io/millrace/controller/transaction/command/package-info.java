/** Decides the commands of transactions. Pure. */
@NullMarked
package io.millrace.controller.transaction.command;

import org.jspecify.annotations.NullMarked;
