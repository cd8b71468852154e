/** What the decisions of all features share. A decision maps an image, a stamp and a command to records and a response, or a refusal. */
@NullMarked
package io.millrace.controller.command;

import org.jspecify.annotations.NullMarked;
