package io.millrace.common.record;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.math.BigInteger;

/**
 * The position of a record in a shard, written as a 56-digit decimal number with the same layout as in Amazon Kinesis.
 *
 * <p>In hexadecimal, the number consists of {@code 2}, the creation time of the shard in seconds (9 digits), the low
 * nibble of the shard number, the offset (16 digits), {@code 00}, zeros where Kinesis stores the time of the record (9
 * digits), the shard number (8 digits), and the version {@code 2}.
 *
 * <p>Sequence numbers increase with the offset within a shard. They also increase from parent to child, because a child
 * is created at least one second after its parents (INV-5).
 *
 * @param epochSeconds the creation time of the shard in seconds since the epoch, from 0 to 2^36-1
 * @param shardNumber the number of the shard within its stream
 * @param offset the offset of the record in the shard; must not be negative
 */
public record SequenceNumber(long epochSeconds, int shardNumber, long offset) implements Comparable<SequenceNumber> {

    /**
     * The offset in the {@code EndingSequenceNumber} of a closed shard. It is greater than the offset of any record.
     */
    public static final long END_OFFSET = Long.MAX_VALUE;

    private static final int HEX_DIGITS = 47;
    private static final long EPOCH_LIMIT = 1L << 36;

    /**
     * Creates a sequence number.
     *
     * @param epochSeconds the creation time of the shard in seconds since the epoch
     * @param shardNumber the number of the shard within its stream
     * @param offset the offset of the record in the shard
     * @throws IllegalArgumentException if a value is negative or {@code epochSeconds} exceeds 2^36-1
     */
    public SequenceNumber {
        if (epochSeconds < 0 || epochSeconds >= EPOCH_LIMIT || shardNumber < 0 || offset < 0) {
            throw new IllegalArgumentException(
                    "no sequence number has second " + epochSeconds + ", shard " + shardNumber + ", offset " + offset);
        }
    }

    /**
     * Parses a sequence number.
     *
     * @param decimal the sequence number in decimal
     * @return the sequence number
     * @throws MillraceException with INVALID_ARGUMENT if the string is not a sequence number in the format of this
     *     service
     */
    public static SequenceNumber parse(String decimal) {
        if (decimal.length() == 56 && decimal.chars().allMatch(c -> c >= '0' && c <= '9')) {
            String hex = new BigInteger(decimal).toString(16);
            if (hex.length() == HEX_DIGITS && hex.charAt(0) == '2' && hex.charAt(46) == '2') {
                long seconds = Long.parseLong(hex.substring(1, 10), 16);
                int nibble = Character.digit(hex.charAt(10), 16);
                long offset = Long.parseUnsignedLong(hex.substring(11, 27), 16);
                long shard = Long.parseLong(hex.substring(38, 46), 16);
                boolean zeros = hex.substring(27, 38).equals("00000000000");
                if (zeros && offset >= 0 && shard <= Integer.MAX_VALUE && nibble == (shard & 0xf)) {
                    return new SequenceNumber(seconds, (int) shard, offset);
                }
            }
        }
        throw new MillraceException(
                ErrorCode.INVALID_ARGUMENT, "'" + decimal + "' is not a sequence number of this service");
    }

    /** Returns this sequence number as 56 decimal digits. */
    @Override
    public String toString() {
        // 2 | seconds 36 bit | nibble 4 bit | offset 64 bit | 8 + 36 zero bits | shard 32 bit | 2
        BigInteger head = BigInteger.valueOf((2L << 40) | (epochSeconds << 4) | (shardNumber & 0xf));
        BigInteger tail = BigInteger.valueOf(((long) shardNumber << 4) | 2);
        return head.shiftLeft(64)
                .or(BigInteger.valueOf(offset))
                .shiftLeft(80)
                .or(tail)
                .toString();
    }

    /** Compares two sequence numbers by their numeric values. */
    @Override
    public int compareTo(SequenceNumber other) {
        int bySecond = Long.compare(epochSeconds, other.epochSeconds);
        if (bySecond != 0) {
            return bySecond;
        }
        int byNibble = Integer.compare(shardNumber & 0xf, other.shardNumber & 0xf);
        if (byNibble != 0) {
            return byNibble;
        }
        int byOffset = Long.compare(offset, other.offset);
        return byOffset != 0 ? byOffset : Integer.compare(shardNumber, other.shardNumber);
    }
}
