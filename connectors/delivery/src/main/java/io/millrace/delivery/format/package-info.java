/** What delivered objects consist of: records as lines or bytes, dead letters, compression. The same records give the same bytes. */
@NullMarked
package io.millrace.delivery.format;

import org.jspecify.annotations.NullMarked;
