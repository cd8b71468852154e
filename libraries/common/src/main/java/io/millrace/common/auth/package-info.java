/** Who makes a call: the proof that clients send, and the caller that servers make of it and hand on. */
@NullMarked
package io.millrace.common.auth;

import org.jspecify.annotations.NullMarked;
