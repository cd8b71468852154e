/** What the background jobs of a node share. Each job has a package below this one. */
@NullMarked
package io.millrace.node.job;

import org.jspecify.annotations.NullMarked;
