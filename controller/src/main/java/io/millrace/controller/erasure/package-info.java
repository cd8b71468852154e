/** The erasure ledger: its calls and its upkeep (ADR 0084). */
@NullMarked
package io.millrace.controller.erasure;

import org.jspecify.annotations.NullMarked;
