/** Where objects go: directories and S3 stores. Only what the operator has written down as a place is ever called. */
@NullMarked
package io.millrace.delivery.sink;

import org.jspecify.annotations.NullMarked;
