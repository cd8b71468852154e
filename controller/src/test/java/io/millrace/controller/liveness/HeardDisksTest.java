package io.millrace.controller.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Each letter is a node. */
class HeardDisksTest {
    private Liveness heard = Liveness.startingAt(0, 10);

    @Test
    void oneFullDiskCountsAsMuchAsTheMajority() {
        fill("a", 1);
        fill("b", 0.5);
        fill("c", 0.25);
        assertThat(counted("a", "", "abc")).isEqualTo(0.5);
        assertThat(counted("b", "", "abc")).isEqualTo(0.5);
    }

    @Test
    void aDeadNodeDoesNotCountButMakesTheOthersIndispensable() {
        fill("c", 1, 0);
        fill("a", 1);
        fill("b", 0.5);
        assertThat(counted("c", "", "abc")).isZero();
        assertThat(counted("a", "", "abc")).isEqualTo(1);
    }

    @Test
    void aNodeThatAnotherGroupOrTheControllersNeedCountsInFull() {
        fill("ad", 1);
        fill("bc", 0.5);
        assertThat(counted("a", "", "abc", "bcd")).isEqualTo(0.5);
        assertThat(counted("a", "", "abc", "abd")).isEqualTo(1);
        assertThat(counted("a", "abd", "abc", "bcd")).isEqualTo(1);
        assertThat(counted("a", "", "a")).isEqualTo(1);
    }

    private void fill(String nodes, double fill) {
        fill(nodes, fill, 100);
    }

    private void fill(String nodes, double fill, long nanos) {
        for (NodeId node : ids(nodes)) {
            heard = heard.heard(
                    new NodeReport(
                            node,
                            1,
                            List.of(),
                            0,
                            0,
                            1,
                            fill,
                            FeatureLevels.KNOWN,
                            NodeReport.Intent.GOES_ON,
                            Optional.empty()),
                    nanos);
        }
    }

    private double counted(String node, String controllers, String... groups) {
        List<MetadataRecord> records = new ArrayList<>();
        ids("abcd")
                .forEach(id -> records.add(MetadataRecords.node(new NodeInfo(id, "zone", "host:1", "host:2", 1, ""))));
        for (String members : groups) {
            records.add(MetadataRecords.group(new GroupId(records.size()), ids(members)));
        }
        HeardDisks disks =
                new HeardDisks(MetadataDelta.next(MetadataImage.EMPTY, 1, records), ids(controllers), heard, 100);
        return disks.fill(new NodeId(node)) - disks.excess(new NodeId(node));
    }

    private static List<NodeId> ids(String letters) {
        return letters.chars()
                .mapToObj(letter -> new NodeId(Character.toString(letter)))
                .toList();
    }
}
