package io.millrace.common.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class Utf8Test {

    @ParameterizedTest
    @ValueSource(strings = {"\ud83d", "a\ude00", "\ude00\ud83d", "\ud83d\ud83d\ude00", "\ud83dx"})
    void halfASurrogatePairIsNoKey(String key) {
        assertThatThrownBy(() -> Utf8.ofPartitionKey(key))
                .isInstanceOfSatisfying(
                        MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.VALIDATION))
                .hasMessageContaining("half a surrogate pair: \"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "customer-7", "caf\u00e9", "\ufffd", "\ud83d\ude00", "a\ud83d\ude00b"})
    void otherTextIsAKey(String key) {
        assertThat(new String(Utf8.ofPartitionKey(key), UTF_8)).isEqualTo(key);
    }

    @Test
    void aLongKeyIsShownByItsBeginning() {
        assertThatThrownBy(() -> Utf8.ofPartitionKey("\ud83d" + "x".repeat(1000)))
                .hasMessageEndingWith("\"\\ud83d" + "x".repeat(63) + "...\"");
    }
}
