package io.millrace.gateway.wire;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.function.Consumer;

/**
 * A list in an operation's output whose elements are made while they are written. A tree of ten thousand records would live long
 * enough for the garbage collector to copy it.
 */
@FunctionalInterface
public interface LazyList {
    void forEach(Consumer<ObjectNode> writer);
}
