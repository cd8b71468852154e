package io.millrace.agent.follow;

import io.millrace.agent.record.Cut;
import io.millrace.agent.record.CutState;
import io.millrace.agent.record.TextLayout;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Records of one file that were read together.
 *
 * @param file the number of the file
 * @param before the position before the records
 * @param bytes the content of the file from {@link Mark#tailLength} bytes before that position; must not be modified
 * @param cut the records in those bytes
 * @param carry present if the first record began in the previous file; {@code bytes} then starts with that part
 */
@SuppressWarnings("ArrayRecordComponent") // handed on once, never compared
public record Chunk(
        long file,
        String path,
        TextLayout layout,
        Mark before,
        byte[] bytes,
        Cut cut,
        @Nullable Carry carry) {

    /**
     * The start of a record at the end of a rotated file.
     *
     * @param file the number of that file
     * @param end the position after those bytes
     */
    public record Carry(long file, Mark end, int length) {}

    /** The position after the first records, of which there is at least one. After the last, it includes skipped lines. */
    Mark after(int records) {
        boolean isLast = records == cut.records().size();
        Cut.Slice slice = cut.records().get(records - 1);
        int end = isLast ? cut.consumed() : slice.end();
        CutState state = isLast ? cut.state() : slice.part() == Cut.Part.CONTINUED ? CutState.SPLIT : CutState.PLAIN;
        return carry == null
                ? before.after(bytes, end, state)
                : before.after(Arrays.copyOfRange(bytes, carry.length(), end), end - carry.length(), state);
    }
}
