/** What readers see of a replica: its published shards, its cache, and its verified blocks. */
@NullMarked
package io.millrace.node.replica.read;

import org.jspecify.annotations.NullMarked;
