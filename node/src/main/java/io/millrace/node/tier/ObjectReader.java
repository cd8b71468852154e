package io.millrace.node.tier;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.record.BlockCipher;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.storage.v1.ObjectIndex;
import io.millrace.proto.storage.v1.ObjectRow;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Reads objects. The row has the hash of the index, and the index has the hash of each chunk, so nobody who can write to
 * the bucket can change, reorder or exchange blocks unnoticed.
 *
 * <p>Methods block. They throw {@link ObjectStoreException} while the store is unavailable, and {@link MillraceException}
 * with CORRUPT for an object that is missing or differs from its row.
 */
public final class ObjectReader {
    /** The last bytes of an object, which follow the length of its index. */
    static final byte[] MAGIC = {'M', 'R', 'T', '1'};

    static final int FOOTER_BYTES = Integer.BYTES + MAGIC.length;

    private static final int MAX_INDEX_BYTES = 1 << 20;

    private ObjectReader() {}

    /** Receives the chunks of a range in order. */
    public interface Receiver {
        void intact(Chunk chunk, List<StoredBlock> blocks);

        /** The following chunks are still read, unless this method throws. */
        default void corrupt(Chunk chunk, MillraceException failure) {
            throw failure;
        }
    }

    /** Reads a whole object and verifies it, with one chunk in memory at a time. */
    public static void verify(ObjectStore store, ObjectRow object) {
        read(store, object, index(store, object), (chunk, blocks) -> {});
    }

    /** Reads an object from the chunk with an offset to its end, with one chunk in memory at a time. */
    public static void readFrom(ObjectStore store, ObjectRow object, long offset, Receiver receiver) {
        List<Chunk> chunks = index(store, object).stream()
                .filter(chunk -> chunk.to() > offset)
                .toList();
        read(store, object, chunks, receiver);
    }

    /** Reads a whole object, and returns the latest generation of a data key that it needs, or 0. */
    public static long latestKey(ObjectStore store, ObjectRow object) {
        long[] latest = {0};
        read(
                store,
                object,
                index(store, object),
                (chunk, blocks) -> blocks.stream()
                        .filter(block -> block.header().isEncrypted())
                        .forEach(block -> latest[0] = Math.max(
                                latest[0], BlockCipher.keyOf(block.bytes()).generation())));
        return latest[0];
    }

    /** Completes the row of a listed object from its own index. That detects corruption, but not a forgery. */
    public static ObjectRow describe(ObjectStore store, ObjectRow listed) {
        try {
            ByteBuffer footer = ByteBuffer.wrap(tail(store, listed, FOOTER_BYTES));
            int length = footer.getInt();
            if (!footer.equals(ByteBuffer.wrap(MAGIC)) || length < 0 || length > MAX_INDEX_BYTES) {
                throw corrupt(listed, "has a corrupt footer");
            }
            byte[] tail = tail(store, listed, length + FOOTER_BYTES);
            ObjectIndex index = ObjectIndex.parser().parseFrom(tail, 0, length);
            List<Chunk> chunks = Chunk.of(ObjectNames.key(listed), index);
            long position = listed.getBytes() - tail.length;
            if (chunks.isEmpty()
                    || index.getShardUid() != listed.getShardUid()
                    || index.getFromOffset() != listed.getFromOffset()
                    || chunks.get(chunks.size() - 1).to() != listed.getToOffset()
                    || chunks.stream()
                                    .mapToLong(chunk -> Integer.toUnsignedLong(chunk.bytes()))
                                    .sum()
                            != position) {
                throw corrupt(listed, "has a corrupt index");
            }
            return listed.toBuilder()
                    .setLastArrivalMillis(chunks.get(chunks.size() - 1).entry().getLastArrivalMillis())
                    .setIndexPosition(position)
                    .setIndexSha256(sha256(tail))
                    .build();
        } catch (InvalidProtocolBufferException e) {
            throw corrupt(listed, "has a corrupt index");
        } catch (IOException e) {
            throw interrupted(listed, e);
        }
    }

    private static byte[] tail(ObjectStore store, ObjectRow object, int length) throws IOException {
        try (InputStream in = store.read(ObjectNames.key(object), Math.max(0, object.getBytes() - length), length)
                .orElseThrow(() -> corrupt(object, "is missing"))) {
            byte[] tail = in.readNBytes(length);
            if (tail.length < length) {
                throw corrupt(object, "is too short");
            }
            return tail;
        }
    }

    static List<Chunk> index(ObjectStore store, ObjectRow object) {
        int length = Math.toIntExact(object.getBytes() - object.getIndexPosition());
        try (InputStream in = store.read(ObjectNames.key(object), object.getIndexPosition(), length)
                .orElseThrow(() -> corrupt(object, "is missing"))) {
            byte[] tail = in.readNBytes(length);
            if (!sha256(tail).equals(object.getIndexSha256())) {
                throw corrupt(object, tail.length < length ? "is too short" : "has a corrupt index");
            }
            return Chunk.of(ObjectNames.key(object), ObjectIndex.parser().parseFrom(tail, 0, length - FOOTER_BYTES));
        } catch (IOException e) {
            throw interrupted(object, e);
        }
    }

    /** Reads consecutive chunks with one request. */
    static void read(ObjectStore store, ObjectRow object, List<Chunk> chunks, Receiver receiver) {
        long length = chunks.stream().mapToLong(Chunk::bytes).sum();
        try (InputStream in = store.read(chunks.get(0).key(), chunks.get(0).position(), length)
                .orElseThrow(() -> corrupt(object, "is missing"))) {
            for (Chunk chunk : chunks) {
                byte[] bytes = new byte[chunk.bytes()];
                if (in.readNBytes(bytes, 0, bytes.length) == bytes.length
                        && sha256(bytes).equals(chunk.entry().getSha256())) {
                    receiver.intact(chunk, split(chunk, bytes));
                } else {
                    receiver.corrupt(
                            chunk,
                            corrupt(object, "is corrupt between offsets " + chunk.from() + " and " + chunk.to()));
                }
            }
        } catch (IOException e) {
            throw interrupted(object, e);
        }
    }

    private static List<StoredBlock> split(Chunk chunk, byte[] bytes) {
        List<StoredBlock> blocks = new ArrayList<>(chunk.entry().getBlocks());
        long offset = chunk.from();
        for (int at = 0; at < bytes.length; ) {
            int length = BlockHeader.lengthOf(Arrays.copyOfRange(bytes, at, at + BlockHeader.SIZE));
            StoredBlock block = StoredBlock.verified(offset, Arrays.copyOfRange(bytes, at, at + length));
            blocks.add(block);
            offset = block.endOffset();
            at += length;
        }
        return blocks;
    }

    public static ByteString sha256(byte[] bytes) {
        return ByteString.copyFrom(MessageDigests.sha256().digest(bytes));
    }

    private static MillraceException corrupt(ObjectRow object, String problem) {
        return new MillraceException(
                ErrorCode.CORRUPT, "The object " + ObjectNames.key(object) + " in tier.place " + problem + ".");
    }

    private static ObjectStoreException interrupted(ObjectRow object, IOException cause) {
        return new ObjectStoreException(
                "cannot read the object " + ObjectNames.key(object) + ": " + cause.getMessage(), cause);
    }
}
