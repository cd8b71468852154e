/** The calls of operators and nodes, and the cluster's status, time and upgrades. */
@NullMarked
package io.millrace.controller.cluster;

import org.jspecify.annotations.NullMarked;
