/** Certificates and keys in files, which others replace while the process runs. */
@NullMarked
package io.millrace.common.tls;

import org.jspecify.annotations.NullMarked;
