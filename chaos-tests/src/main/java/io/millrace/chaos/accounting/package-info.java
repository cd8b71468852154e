/** Accounts for every record in every output of a cluster. The code is pure, and knows nothing of the product. */
@NullMarked
package io.millrace.chaos.accounting;

import org.jspecify.annotations.NullMarked;
