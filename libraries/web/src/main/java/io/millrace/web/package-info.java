/** The small web servers of the console and the health port, and the connection and body limits that the gateway shares with them. */
@NullMarked
package io.millrace.web;

import org.jspecify.annotations.NullMarked;
