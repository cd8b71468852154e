/** Decides where share groups start. Pure. */
@NullMarked
package io.millrace.controller.sharegroup.command;

import org.jspecify.annotations.NullMarked;
