/** Decides the commands that change the erasure ledger. */
@NullMarked
package io.millrace.controller.erasure.command;

import org.jspecify.annotations.NullMarked;
