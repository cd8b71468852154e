/** Stores objects in S3 or in a directory, for deliveries and backups. */
@NullMarked
package io.millrace.objectstore;

import org.jspecify.annotations.NullMarked;
