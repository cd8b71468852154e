package io.millrace.node.job.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.NodeId;
import io.millrace.proto.internal.v1.ListShareRowsResponse;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShareAuditTest {
    /** A row is written as its version and its hash, and a dash stands for none. */
    @ParameterizedTest
    @CsvSource({
        "3a, 3a, 3a, 0",
        "3a, 4b, 5c, 0",
        "3a, 5c, 5c, 0",
        "-, 1a, 2b, 0",
        "3a, -, -, 0",
        "3a, 3b, 3a, 1",
        "3a, -, 3a, 1",
        "-, 1a, -, 1",
        "3a, 2b, 5c, 1",
        "3a, 5d, 5c, 1"
    })
    void aFollowersRowMustLieBetweenTheLeadersTwo(String before, String theirs, String after, int differences) {
        assertThat(ShareAudit.differences(new NodeId("n2"), list(before), list(theirs), list(after)))
                .hasSize(differences)
                .allMatch(found -> found.why().contains("n2") && found.why().contains("workers"));
    }

    private static ListShareRowsResponse list(String row) {
        ListShareRowsResponse.Builder list = ListShareRowsResponse.newBuilder();
        if (!row.equals("-")) {
            list.addRowsBuilder()
                    .setShardUid(7)
                    .setShareGroup("workers")
                    .setEpoch(1)
                    .setVersion(row.charAt(0) - '0')
                    .setHash(row.charAt(1));
        }
        return list.build();
    }
}
