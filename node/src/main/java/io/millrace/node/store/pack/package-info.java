/**
 * Blocks that lie in packs: the rows of a {@link io.millrace.node.store.pack.Pack} and of its {@link io.millrace.node.store.pack.Run
 * runs}, their layout in the file, and its reader and writer.
 */
@NullMarked
package io.millrace.node.store.pack;

import org.jspecify.annotations.NullMarked;
