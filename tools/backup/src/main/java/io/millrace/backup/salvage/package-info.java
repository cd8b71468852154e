/** Makes a backup from what is left of a lost cluster. */
@NullMarked
package io.millrace.backup.salvage;

import org.jspecify.annotations.NullMarked;
