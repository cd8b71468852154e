/** What resource files declare, and how that differs from a cluster. Each kind of resource lives beside its commands. */
@NullMarked
package io.millrace.cli.resource;

import org.jspecify.annotations.NullMarked;
