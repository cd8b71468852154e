package io.millrace.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.log.LogPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TermHistoryTest {

    @TempDir
    Path dir;

    @Test
    void aTermKeepsItsFirstIndexAndItsProposerThroughRestartsAndReplays() {
        for (int start = 0; start < 2; start++) {
            add(1, 0, "");
            add(1, 1, "a");
            add(1, 2, "a");
            add(3, 3, "");
        }
        assertThat(stored()).containsExactly("1@0 a", "3@3 ");
    }

    @Test
    void aTermWhoseEntriesWereGivenUpIsDropped() {
        add(1, 0, "a");
        add(2, 9, "b");
        add(3, 5, "c");
        assertThat(stored()).containsExactly("1@0 a", "3@5 c");
    }

    /** A wrong index would stop the other replicas. */
    @Test
    void aCorruptFileIsIgnored() throws IOException {
        add(1, 4, "a");
        Path file = dir.resolve("log-terms");
        byte[] intact = Files.readAllBytes(file);
        for (int i = 0; i < intact.length; i++) {
            byte[] flipped = intact.clone();
            flipped[i] ^= 1;
            Files.write(file, flipped);
            assertThat(stored()).isEmpty();
        }
    }

    private void add(long term, long index, String proposer) {
        new TermHistory(dir).add(new LogPosition(term, index), ByteString.copyFromUtf8(proposer));
    }

    private List<String> stored() {
        return new TermHistory(dir)
                .terms().stream()
                        .map(it -> it.getTerm() + "@" + it.getIndex() + " "
                                + it.getProposer().toStringUtf8())
                        .toList();
    }
}
