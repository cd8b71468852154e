package io.millrace.controller.encryption;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.NodeId;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeReport;
import io.millrace.controller.liveness.Reports;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SharedPassphraseTest {
    private static final List<NodeId> NODES = List.of(new NodeId("a"), new NodeId("b"), new NodeId("c"));

    @Test
    void aNodeCountsOnlyAfterAHeartbeatButThenEvenIfItsVersionNamesNoPassphrases() {
        Liveness early = Liveness.startingAt(0, 1)
                .heard(Reports.withoutKeys(NODES.get(0), List.of(), Set.of()), 0)
                .heard(NodeReport.ofNew(NODES.get(1), 1, FeatureLevels.KNOWN, 1), 0);
        assertThatThrownBy(() -> SharedPassphrase.require("first", NODES, early))
                .hasMessageContaining("b, c");

        SharedPassphrase.require(
                "first", NODES, early.heard(Reports.withoutKeys(NODES.get(1), List.of(), Set.of()), 0));
    }
}
