package io.millrace.common.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CallSignatureTest {

    private static final String METHOD = "millrace.api.v1.StreamService/PutRecord";
    private static final CallSignature SIGNED = CallSignature.of("MRAK2", "secret", METHOD, 1_700_000_000);

    @Test
    void isOfOneSecretAndOneMethod() {
        CallSignature received = CallSignature.parse(SIGNED.text());
        assertThat(received).isEqualTo(SIGNED);
        assertThat(received.isOf("secret", METHOD)).isTrue();
        assertThat(received.isOf("Secret", METHOD)).isFalse();
        assertThat(received.isOf("secret", "millrace.api.v1.AdminService/DeleteStream"))
                .isFalse();
    }

    @Test
    void coversKeyAndTime() {
        assertThat(new CallSignature("MRAK3", SIGNED.signedAtSeconds(), SIGNED.signature()).isOf("secret", METHOD))
                .isFalse();
        assertThat(new CallSignature(SIGNED.accessKeyId(), SIGNED.signedAtSeconds() + 1, SIGNED.signature())
                        .isOf("secret", METHOD))
                .isFalse();
    }

    /** Programs that sign by themselves depend on it. */
    @Test
    void keepsItsForm() {
        assertThat(SIGNED.text())
                .startsWith("MILLRACE-HMAC-SHA256 MRAK2:1700000000:")
                .doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "Basic abc", "MILLRACE-HMAC-SHA256 MRAK2:1700000000", "MILLRACE-HMAC-SHA256 :1:00"})
    void refusesOtherTexts(String text) {
        assertThatThrownBy(() -> CallSignature.parse(text)).hasMessageContaining("ID:SECONDS:SIGNATURE");
    }
}
