package io.millrace.formats.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.KeyFormat;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TombstoneKeysTest {
    /** The second column is the key with which row 7 was written. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            AUTO    |          | false | 313233           | 123
            AUTO    |          | false | 00000007         | 7
            AUTO    |          | false | ffffffffffffffff | -1
            AUTO    |          | false | 31323334         | either the binary integer 825373492 or the text "1234".*
            AUTO    |          | false | 0931             | either.*
            AUTO    |          | true  | 0000000001808001 | either the binary integer 25198593 or a value of schema 1.*
            AUTO    | 37       | false | 31323334         | 1234
            AUTO    |          | true  | 31320d0a         | 12
            AUTO    | 00000007 | true  | 31323334         | either.*
            AUTO    |          | false | 7b226964223a317d | 1
            TEXT    | 00000007 | false | 31323334         | 1234
            TEXT    |          | false | 00000007         | .*is not a number
            INTEGER | 37       | true  | 31323334         | 825373492
            INTEGER |          | false | 0000000001808001 | 25198593
            INTEGER |          | false | 313233           | the key has 3 bytes.*
            """)
    void aKeyNamesOneRowOrIsReported(
            KeyFormat format, String written, boolean expectsText, String key, String expected) {
        TombstoneKeys keys = new TombstoneKeys(format, expectsText, "the option");
        keys.written(written == null ? null : HexFormat.of().parseHex(written), 7);
        String result;
        try {
            result = Long.toString(Numbers.whole(
                    keys.members(HexFormat.of().parseHex(key), "id", true).path("id"), Long.SIZE));
        } catch (MisfitException e) {
            result = e.getMessage().replace("the key is ", "");
        }
        assertThat(result).matches(expected);
    }
}
