package io.millrace.backup.stream;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.proto.api.v1.LayoutShard;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SourceShardTest {

    private final SourceShard grandparent = shard(0, 0, 99, List.of());
    private final SourceShard parent = shard(1, 0, 49, List.of(0));
    private final SourceShard uncle = open(shard(2, 50, 99, List.of(0)));
    private final SourceShard left = open(shard(3, 0, 24, List.of(1)));
    private final SourceShard right = open(shard(4, 25, 49, List.of(1)));

    @Test
    void anEmptyShardStaysWhileAllItsChildrenAreKnown() {
        List<SourceShard> all = List.of(grandparent, parent, uncle, left, right);

        assertThat(SourceShard.withoutRemnants(all)).isEqualTo(all);
    }

    @Test
    void anEmptyShardWhoseChildIsForgottenIsLeftOut() {
        assertThat(SourceShard.withoutRemnants(List.of(grandparent, uncle, left, right)))
                .containsExactly(uncle, left, right);
    }

    @Test
    void aShardWithRecordsIsNeverLeftOut() {
        SourceShard filled = new SourceShard(grandparent.layout(), 0, 1, new TreeMap<>());

        assertThat(SourceShard.withoutRemnants(List.of(filled, uncle))).contains(filled);
    }

    private static SourceShard shard(int number, int firstKey, int lastKey, List<Integer> parents) {
        LayoutShard layout = LayoutShard.newBuilder()
                .setNumber(number)
                .setStartingHashKey(ByteString.copyFrom(new byte[] {(byte) firstKey}))
                .setEndingHashKey(ByteString.copyFrom(new byte[] {(byte) lastKey}))
                .addAllParents(parents)
                .setClosed(true)
                .build();
        return new SourceShard(layout, 7, 7, new TreeMap<>());
    }

    private static SourceShard open(SourceShard shard) {
        return new SourceShard(shard.layout().toBuilder().setClosed(false).build(), 7, 7, new TreeMap<>());
    }
}
