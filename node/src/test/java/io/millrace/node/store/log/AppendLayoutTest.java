package io.millrace.node.store.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.node.store.log.AppendLayout.Span;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.TrimShards;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class AppendLayoutTest {

    private static final int BEFORE = 5;

    private final Random random = new Random(3);

    /** As protobuf reads them, whatever else the command has, in a part of a mapped file. */
    @Test
    void findsEachBlockWhereItLies() {
        for (int run = 0; run < 200; run++) {
            Append.Builder append = Append.newBuilder().setArrivalMillis(random.nextLong());
            for (int i = random.nextInt(5); i > 0; i--) {
                append.addBlocks(BlockAppend.newBuilder()
                        .setShardUid(random.nextLong())
                        .setProducerHigh(random.nextInt(2))
                        .setProducerSequence(random.nextInt(3) - 1)
                        .setBlock(ByteString.copyFrom(bytes(random.nextInt(400)))));
            }
            byte[] command = GroupCommand.newBuilder()
                    .setAppend(append)
                    .setFeatureLevel(5)
                    .build()
                    .toByteArray();

            List<byte[]> blocks = new ArrayList<>();
            List<Long> shards = new ArrayList<>();
            for (Span span : AppendLayout.of(mapped(command))) {
                byte[] block = new byte[span.length()];
                ByteBuffer.wrap(command).get(span.offset(), block);
                blocks.add(block);
                shards.add(span.shardUid());
            }

            assertThat(blocks)
                    .containsExactlyElementsOf(append.getBlocksList().stream()
                            .map(block -> block.getBlock().toByteArray())
                            .toList());
            assertThat(shards)
                    .containsExactlyElementsOf(append.getBlocksList().stream()
                            .map(BlockAppend::getShardUid)
                            .toList());
        }
    }

    @Test
    void hasNoneInOtherCommandsAndInTornOnes() {
        byte[] trim = GroupCommand.newBuilder()
                .setTrimShards(TrimShards.getDefaultInstance())
                .setFeatureLevel(5)
                .build()
                .toByteArray();
        assertThat(AppendLayout.of(mapped(trim))).isEmpty();

        byte[] whole = GroupCommand.newBuilder()
                .setAppend(Append.newBuilder()
                        .addBlocks(BlockAppend.newBuilder().setShardUid(1).setBlock(ByteString.copyFrom(bytes(300)))))
                .build()
                .toByteArray();
        for (int length = 0; length < whole.length; length++) {
            assertThat(AppendLayout.of(ByteBuffer.wrap(whole, 0, length)))
                    .as("the first %d bytes", length)
                    .isEmpty();
        }
    }

    private static ByteBuffer mapped(byte[] command) {
        return ByteBuffer.allocateDirect(BEFORE + command.length)
                .position(BEFORE)
                .put(command)
                .position(BEFORE)
                .asReadOnlyBuffer();
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }
}
