/** HTTP endpoints of others: which of them servers may call, and how they are called. */
@NullMarked
package io.millrace.delivery.http;

import org.jspecify.annotations.NullMarked;
