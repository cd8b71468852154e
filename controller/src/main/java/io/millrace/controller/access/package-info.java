/** Identities, policies, ACLs, quotas, passwords and access keys. */
@NullMarked
package io.millrace.controller.access;

import org.jspecify.annotations.NullMarked;
