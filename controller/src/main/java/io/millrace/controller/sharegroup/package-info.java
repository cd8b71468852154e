/**
 * The calls with which nodes ask for the starts of share groups. Their members are in {@code kafkagroup}, and their progress is on the nodes.
 */
@NullMarked
package io.millrace.controller.sharegroup;

import org.jspecify.annotations.NullMarked;
