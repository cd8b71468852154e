package io.millrace.common.record;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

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
 * <p>Clients compare sequence numbers as integers or as strings, and pass them back in later requests, so the numbers
 * must also have a fixed width and identify their shard. They are never stored, but computed on demand. Because the
 * creation time comes first, a child's numbers are the greater ones wherever its parents ended. A clock that jumps
 * backward is harmless, because the controller uses the later of its own time and the parents' creation time plus one
 * second.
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

    private static final int DIGITS = 56;
    private static final int GROUP_DIGITS = 8;
    private static final int GROUP = 100_000_000;
    private static final long INT_BITS = 0xffff_ffffL;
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
        if (decimal.length() != DIGITS) {
            throw foreign(decimal);
        }
        long[] limbs = new long[6];
        for (int start = 0; start < DIGITS; start += GROUP_DIGITS) {
            long carry = 0;
            for (int i = start; i < start + GROUP_DIGITS; i++) {
                char digit = decimal.charAt(i);
                if (digit < '0' || digit > '9') {
                    throw foreign(decimal);
                }
                carry = carry * 10 + (digit - '0');
            }
            for (int i = limbs.length - 1; i >= 0; i--) {
                long product = limbs[i] * GROUP + carry;
                limbs[i] = product & INT_BITS;
                carry = product >>> 32;
            }
        }
        long high = (limbs[0] << 32) | limbs[1];
        long middle = (limbs[2] << 32) | limbs[3];
        long low = (limbs[4] << 32) | limbs[5];
        SequenceNumber number = new SequenceNumber(
                (high >>> 20) & (EPOCH_LIMIT - 1),
                (int) (low >>> 4) & Integer.MAX_VALUE,
                ((high << 48) | (middle >>> 16)) & Long.MAX_VALUE);
        if (!Arrays.equals(number.limbs(), limbs)) {
            throw foreign(decimal);
        }
        return number;
    }

    private static MillraceException foreign(String decimal) {
        return new MillraceException(
                ErrorCode.INVALID_ARGUMENT, "'" + decimal + "' is not a sequence number of this service");
    }

    /** Returns the value in 32-bit parts, the most significant first. BigInteger is too slow to use for each record. */
    private long[] limbs() {
        // 2 | seconds 36 bit | nibble 4 bit | offset 64 bit | 8 + 36 zero bits | shard 32 bit | 2
        long high = (2L << 56) | (epochSeconds << 20) | ((long) (shardNumber & 0xf) << 16) | (offset >>> 48);
        long middle = offset << 16;
        long low = ((long) shardNumber << 4) | 2;
        return new long[] {high >>> 32, high & INT_BITS, middle >>> 32, middle & INT_BITS, low >>> 32, low & INT_BITS};
    }

    /** Returns this sequence number as 56 decimal digits. */
    @Override
    public String toString() {
        long[] limbs = limbs();
        byte[] digits = new byte[DIGITS];
        for (int end = DIGITS; end > 0; end -= GROUP_DIGITS) {
            long remainder = 0;
            for (int i = 0; i < limbs.length; i++) {
                long dividend = (remainder << 32) | limbs[i];
                limbs[i] = dividend / GROUP;
                remainder = dividend % GROUP;
            }
            for (int i = end - 1; i >= end - GROUP_DIGITS; i--) {
                digits[i] = (byte) ('0' + remainder % 10);
                remainder /= 10;
            }
        }
        return new String(digits, StandardCharsets.ISO_8859_1);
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
