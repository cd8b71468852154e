/** Pure decisions about moves of partitions and replicas. */
@NullMarked
package io.millrace.controller.balance.command;

import org.jspecify.annotations.NullMarked;
