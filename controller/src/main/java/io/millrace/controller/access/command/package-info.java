/** Pure decisions about identities, their credentials and their quotas. */
@NullMarked
package io.millrace.controller.access.command;

import org.jspecify.annotations.NullMarked;
