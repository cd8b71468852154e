/** The commands about the ledger of erasures. */
@NullMarked
package io.millrace.cli.erasure;

import org.jspecify.annotations.NullMarked;
