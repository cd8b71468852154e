/** Connects a command to a cluster, with the options for endpoints, credentials and TLS. */
@NullMarked
package io.millrace.cli.connection;

import org.jspecify.annotations.NullMarked;
