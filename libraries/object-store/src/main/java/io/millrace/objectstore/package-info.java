/** Stores objects in S3, Azure Blob Storage or a directory, for tiers, deliveries and backups. */
@NullMarked
package io.millrace.objectstore;

import org.jspecify.annotations.NullMarked;
