package io.millrace.controller.memory;

import java.util.Optional;

/**
 * How much of a controller's heap the metadata may take.
 *
 * @param configuredBytes the setting {@code limits.metadata-memory}
 */
public record MemoryLimit(long heapBytes, Optional<Long> configuredBytes) {

    public static final MemoryLimit NONE = new MemoryLimit(Long.MAX_VALUE, Optional.empty());

    /** A controller holds two versions of the metadata while it installs a copy, and its server needs the rest. */
    static final int HEAP_DIVISOR = 3;

    public long bytes() {
        return configuredBytes.orElse(heapBytes / HEAP_DIVISOR);
    }
}
