package io.millrace.node.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.node.queue.leader.QueueHost.Records;
import io.millrace.node.reader.BlockSlice;
import io.millrace.node.reader.Page;
import io.millrace.node.replica.Commands;
import io.millrace.node.replica.state.StoredBlock;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class DecodedBlocksTest {

    private final DecodedBlocks decoded = new DecodedBlocks();

    private List<Records> decode(StoredBlock block, long generation, int records) {
        BlockSlice slice = BlockSlice.of(block, 0, records);
        return decoded.decode(1, generation, new Page(0, slice.endOffset(), List.of(slice), List.of(), 0));
    }

    @Test
    void aBlockOfVeryManyRecordsIsDecodedInPortions() {
        StoredBlock block = Commands.sparse(0, 1, LongStream.range(0, 200_000).toArray());

        assertThat(decode(block, 0, 10))
                .singleElement()
                .satisfies(run -> assertThat(run.records()).hasSize(10_000));
        assertThat(decoded.find(1, 0, 9_999)).isPresent();
        assertThat(decoded.find(1, 0, 10_000)).isEmpty();
    }

    @Test
    void recordsOfAnEarlierGenerationAreNotFound() {
        decode(Commands.sparse(0, 1, LongStream.range(0, 20).toArray()), 0, 1);

        assertThat(decoded.find(1, 0, 5)).isPresent();
        assertThat(decoded.find(1, 1, 5)).isEmpty();
    }

    @Test
    void theOffsetsBetweenRecordsBecomeEmptyRuns() {
        assertThat(decode(Commands.sparse(0, 1, 1, 2, 5), 0, 10))
                .map(run -> run.baseOffset() + "-" + run.endOffset() + ":"
                        + run.records().size())
                .containsExactly("0-1:0", "1-3:2", "3-5:0", "5-6:1");
    }
}
