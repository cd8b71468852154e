/** The small web server of the console and the health port. */
@NullMarked
package io.millrace.web;

import org.jspecify.annotations.NullMarked;
