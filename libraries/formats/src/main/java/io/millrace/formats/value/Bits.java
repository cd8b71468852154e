package io.millrace.formats.value;

import com.fasterxml.jackson.databind.node.BinaryNode;
import com.google.common.primitives.Bytes;
import java.math.BigInteger;

/** A database's string of bits, which Debezium writes with its lowest byte first. A numeric column gets its unsigned value. */
public final class Bits extends BinaryNode {
    private static final long serialVersionUID = 1;

    public Bits(byte[] bytes) {
        super(bytes);
    }

    /** Returns the unsigned value of such bytes. */
    public static BigInteger number(byte[] bytes) {
        byte[] highestFirst = bytes.clone();
        Bytes.reverse(highestFirst);
        return new BigInteger(1, highestFirst);
    }
}
