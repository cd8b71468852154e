package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.fetch.BufferPool;
import io.millrace.common.fetch.FetchBuffer;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.record.BatchBlocks;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.replica.state.StoredBlock;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reads into the buffer of a fetch, from packs and from final log files. */
class BufferedReadTest {

    private static final long SHARD = PackingReplica.uid(1, 0);
    private static final int BLOCKS = 8;

    @TempDir
    Path directory;

    private final BufferPool pool = new BufferPool(1 << 20);

    /** The second read gets the chunk of the first, which has the intact bytes at the same place. */
    @ParameterizedTest
    @CsvSource({"packs, 1000, true", "packs, 1000, false", "entries, 20000, true", "entries, 20000, false"})
    void everyBlockIsVerified(String folder, int bytes, boolean truncates) throws IOException {
        try (PackingReplica replica = new PackingReplica(directory, 1, 1 << 20, stream -> TopicInfo.FOREVER)) {
            replica.rig.apply(PackingReplica.open(SHARD));
            List<ByteString> written = new ArrayList<>();
            for (int i = 0; i < BLOCKS; i++) {
                byte[] block = batch(i, bytes);
                written.add(ByteString.copyFrom(block).substring(BlockHeader.SIZE));
                replica.rig.append(i, Commands.block(SHARD, block));
            }
            replica.settle();
            assertThat(read(replica, 0)).isEqualTo(written);

            List<Path> files = replica.files(folder);
            try (RandomAccessFile file =
                    new RandomAccessFile(files.get(files.size() - 1).toFile(), "rw")) {
                if (truncates) {
                    file.setLength(file.length() - 500);
                } else {
                    file.seek(file.length() - 500);
                    file.write(new byte[8]);
                }
            }

            assertThat(read(replica, 0)).isEqualTo(written.subList(0, BLOCKS - 1));
            assertThatThrownBy(() -> read(replica, BLOCKS - 1)).hasMessageContaining("corrupt");
        }
    }

    private List<ByteString> read(PackingReplica replica, long offset) {
        try (FetchBuffer buffer = new FetchBuffer(pool)) {
            assertThat(buffer.beginReading()).isTrue();
            try {
                return replica.rig.replica.records().read(SHARD, offset, 100, 1 << 20, buffer).blocks().stream()
                        .map(StoredBlock::body)
                        .map(body -> ByteString.copyFrom(body.bytes()))
                        .toList();
            } finally {
                buffer.endReading();
            }
        }
    }

    private static byte[] batch(int seed, int bytes) {
        byte[] value = new byte[bytes];
        new Random(seed).nextBytes(value);
        BatchBuilder builder = new BatchBuilder(bytes, false);
        builder.add(new BatchRecord(null, ByteBuffer.wrap(value), RecordHeaders.NONE, 0));
        ByteBuffer batch = builder.build(BatchCompression.NONE);
        int size = batch.remaining();
        return BatchBlocks.finish(BatchBlocks.allocate(batch), size);
    }
}
