/**
 * The only code of a store that syncs, links, renames or deletes files. {@link io.millrace.node.store.files.StoreDisk} does that on an
 * injected {@link io.millrace.node.store.files.Disk}, and {@link io.millrace.node.store.files.FileGuard} decides whether a file with
 * records may go.
 */
@NullMarked
package io.millrace.node.store.files;

import org.jspecify.annotations.NullMarked;
