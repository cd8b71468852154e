/** Assembles a controller from its log and its features, and runs the leader's duties. */
@NullMarked
package io.millrace.controller;

import org.jspecify.annotations.NullMarked;
