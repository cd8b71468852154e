package io.millrace.mirror.kinesis;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.mirror.kinesis.ShardMark.Schemas;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShardMarkTest {

    /** The unchecked ones are those of earlier versions, which parse the second field as a number. */
    @ParameterizedTest
    @CsvSource({
        "'49', 0, '', false, UNCHECKED",
        "'49 +0 ', 0, '', true, UNCHECKED",
        "'49 100 48', 100, 48, false, UNCHECKED",
        "'49 00 ', 0, '', false, UNUSED",
        "'49 0100 48', 100, 48, false, UNUSED",
        "'49 +000 ', 0, '', true, FOUND",
        "'49 +00100 48', 100, 48, true, FOUND"
    })
    void aMarkKeepsWhatIsKnownAboutSchemas(
            String position, long offset, String verified, boolean incomplete, Schemas schemas) {
        ShardMark mark = new ShardMark("49", offset, verified, incomplete, schemas);

        assertThat(mark.format()).isEqualTo(position);
        assertThat(ShardMark.parse(position)).isEqualTo(mark);
    }
}
