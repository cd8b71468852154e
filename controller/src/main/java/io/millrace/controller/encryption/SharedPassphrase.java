package io.millrace.controller.encryption;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.NodeId;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeReport;
import java.util.Collection;
import java.util.List;

/**
 * Keeps data keys away from a passphrase that is mistyped on the leading controller, because they would be lost when it is
 * corrected. A majority of the nodes is enough, so that one absent or misconfigured node does not hold up new keys. Pure.
 */
final class SharedPassphrase {

    private SharedPassphrase() {}

    /** Throws unless most nodes had a passphrase at their last heartbeat. A node whose version does not say counts as having it. */
    static void require(String fingerprint, Collection<NodeId> nodes, Liveness liveness) {
        List<String> without = nodes.stream()
                .filter(node -> liveness.report(node)
                        .filter(NodeReport::isHeartbeat)
                        .map(report -> report.missingKeys().passphrases())
                        .filter(held -> held.isEmpty() || held.contains(fingerprint))
                        .isEmpty())
                .map(NodeId::toString)
                .sorted()
                .toList();
        if (!without.isEmpty() && 2 * without.size() >= nodes.size()) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "These nodes have not reported the first passphrase of the leading controller: "
                            + String.join(", ", without)
                            + ". If this persists, check that they run, and compare encryption.keyring on all servers.");
        }
    }
}
