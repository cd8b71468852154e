package io.millrace.controller.calls;

import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Limits the commands that callers have in the metadata log at once, so that the log keeps room for other callers, for the coordinators and
 * for the controller itself. Thread-safe.
 */
public final class CommandShares {

    /** The log takes 2,048 entries and 40 MiB at once. */
    static final int MAX_UNITS = 1_800;

    private static final int UNIT_BYTES = 16 << 10;

    private final CallerShares shares;

    /** @param onPressure is run for each rejection */
    public CommandShares(Runnable onPressure) {
        shares = new CallerShares(
                MAX_UNITS, "Too many changes are waiting for the metadata log. Send fewer at a time.", onPressure);
    }

    /** Proposes a command of the current caller, or fails with OVERLOADED if the caller has its share of such commands in the log. */
    public <A> CompletableFuture<A> admit(MetadataEntry command, Supplier<CompletableFuture<A>> propose) {
        int units = Math.min(MAX_UNITS, 1 + command.getSerializedSize() / UNIT_BYTES);
        return shares.admit(command.getCommandCase().name(), units, propose);
    }
}
