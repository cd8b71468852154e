package io.millrace.common.error;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class QuotedTextTest {

    @Test
    void onlyLongTextLosesItsEnd() {
        assertThat(QuotedText.shortened("four", 4)).isEqualTo("four");
        assertThat(QuotedText.shortened("fiver", 4)).isEqualTo("five...");
    }

    @Test
    void noCharacterIsCutInHalf() {
        assertThat(QuotedText.shortened("two🙂🙂", 4)).isEqualTo("two...");
        assertThat(QuotedText.shortened("two🙂🙂", 5)).isEqualTo("two🙂...");
    }
}
