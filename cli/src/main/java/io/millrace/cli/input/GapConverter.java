package io.millrace.cli.input;

import com.google.common.primitives.Longs;
import io.millrace.common.metadata.MirrorStreams;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads the number of offsets that a restore or a forced promotion skips. */
public final class GapConverter implements ITypeConverter<Long> {

    /** Ends the description of each option that chooses a gap. */
    public static final String RISK =
            " Choose more than any shard may have received since; otherwise offsets are used again, and readers and"
                    + " destinations may take new records for ones that they already have.";

    @Override
    public Long convert(String text) {
        Long gap = Longs.tryParse(text.strip());
        if (gap == null || gap < 1 || gap > MirrorStreams.GAP) {
            throw new TypeConversionException(
                    "'" + text + "' is not a number of offsets from 1 to " + MirrorStreams.GAP + ", in digits only");
        }
        return gap;
    }
}
