package io.millrace.node.tier;

import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.storage.v1.ObjectChunk;
import io.millrace.proto.storage.v1.ObjectIndex;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A chunk and its place in an object.
 *
 * @param key the key of the object that has it, which may be a {@link Substitutes substitute}
 * @param number its number in the object, from 0
 * @param from the offset at which its first block begins
 * @param position the position of its first byte
 * @param entry what the object's index says about it
 */
public record Chunk(String key, int number, long from, long position, ObjectChunk entry) {
    /** The size at which a chunk is full. */
    public static final int MAX_BYTES = 1 << 20;

    /** The memory of a block's objects. */
    private static final int BLOCK_OVERHEAD = 112;

    static List<Chunk> of(String key, ObjectIndex index) {
        List<Chunk> chunks = new ArrayList<>(index.getChunksCount());
        long from = index.getFromOffset();
        long position = 0;
        for (ObjectChunk entry : index.getChunksList()) {
            chunks.add(new Chunk(key, chunks.size(), from, position, entry));
            from = entry.getToOffset();
            position += entry.getBytes();
        }
        return chunks;
    }

    /** Returns the bytes of a chunk with these blocks. */
    public static byte[] join(List<StoredBlock> blocks) {
        ByteBuffer bytes = ByteBuffer.allocate(
                blocks.stream().mapToInt(block -> block.bytes().length).sum());
        blocks.forEach(block -> bytes.put(block.bytes()));
        return bytes.array();
    }

    public long to() {
        return entry.getToOffset();
    }

    public int bytes() {
        return entry.getBytes();
    }

    /** Returns the memory that its blocks take. */
    long weight() {
        return entry.getBytes() + (long) BLOCK_OVERHEAD * entry.getBlocks();
    }
}
