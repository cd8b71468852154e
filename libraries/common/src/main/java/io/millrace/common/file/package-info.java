/** Files that must survive a crash, trees of them, and texts and paths as people write them. Only this package and that of certificates touch a disk in this module. */
@NullMarked
package io.millrace.common.file;

import org.jspecify.annotations.NullMarked;
