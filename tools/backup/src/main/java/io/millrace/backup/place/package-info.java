/** Where backups are kept: a directory, Azure Blob Storage, or a store with the protocol of Amazon S3 (ADR 0033). */
@NullMarked
package io.millrace.backup.place;

import org.jspecify.annotations.NullMarked;
