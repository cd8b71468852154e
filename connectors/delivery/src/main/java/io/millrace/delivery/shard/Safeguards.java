package io.millrace.delivery.shard;

import io.millrace.delivery.format.ErasedLines;
import java.util.Optional;

/** What keeps the records that a delivery stores from those who must not have them. Implementations are thread-safe. */
public interface Safeguards {

    /** Returns a secret of the cluster, which survives its restore. */
    byte[] secret();

    /** Returns whether all servers can open a {@link StagedCopy}. */
    boolean seals();

    /** Returns a new judge of the erasures of the delivery's stream, or empty if it has none. */
    Optional<ErasedLines> erased();
}
