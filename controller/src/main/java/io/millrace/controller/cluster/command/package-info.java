/** Pure decisions about the cluster, its nodes and its backups. */
@NullMarked
package io.millrace.controller.cluster.command;

import org.jspecify.annotations.NullMarked;
