/** Works on the files of a replica while no server runs on them, for backups, restores and salvage. */
@NullMarked
package io.millrace.node.replica.offline;

import org.jspecify.annotations.NullMarked;
