package io.millrace.formats.value;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.schema.ColumnType.Plain;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordKeysTest {
    @ParameterizedTest
    @ValueSource(strings = {"7\n", "123\r", "-12\n", "12\r\n"})
    void digitsWithALineEndAreNotABinaryInteger(String key) throws MisfitException {
        JsonNode members = RecordKeys.members(key.getBytes(UTF_8), "id", Plain.INTEGER);
        assertThat(Numbers.whole(members.path("id"), Long.SIZE)).isEqualTo(Long.parseLong(key.strip()));
    }
}
