package io.millrace.chaos.accounting;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Everything that was written and read up to the time {@code end}.
 *
 * @param compacted the names of the compacted streams
 */
public record Ledger(
        List<Write> writes, Set<String> compacted, List<Output> outputs, Optional<Restore> restore, long end) {}
