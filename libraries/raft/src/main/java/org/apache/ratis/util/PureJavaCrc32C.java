package org.apache.ratis.util;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/** Takes the place of Ratis' class of this name, see {@code io.millrace.raft.ReplacedClasses}. The same numbers, by the processor's instruction. */
public class PureJavaCrc32C implements Checksum {

    private final CRC32C crc = new CRC32C();

    @Override
    public long getValue() {
        return crc.getValue();
    }

    @Override
    public void reset() {
        crc.reset();
    }

    @Override
    public void update(byte[] bytes, int offset, int length) {
        crc.update(bytes, offset, length);
    }

    /** The buffer's position stays. */
    @Override
    public void update(ByteBuffer bytes) {
        crc.update(bytes.duplicate());
    }

    @Override
    public void update(int octet) {
        crc.update(octet);
    }
}
