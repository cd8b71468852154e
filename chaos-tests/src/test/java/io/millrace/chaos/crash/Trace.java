package io.millrace.chaos.crash;

import java.util.List;

/**
 * What has happened to a directory.
 *
 * @param base what was durable at the beginning
 * @param operations all calls since then, in order
 * @param inherited how many of them an earlier process made before it was killed. What it did not sync can still be lost.
 */
record Trace(Image base, List<Operation> operations, int inherited) {
    Trace {
        operations = List.copyOf(operations);
    }

    static Trace of(Image durable) {
        return new Trace(durable, List.of(), 0);
    }

    /** Returns the trace that ends with the operation at an index. */
    Trace through(int index) {
        return new Trace(base, operations.subList(0, index + 1), inherited);
    }

    /** Returns the operations of the latest process. */
    List<Operation> own() {
        return operations.subList(inherited, operations.size());
    }
}
