package io.millrace.common.hash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class HmacSha256Test {

    private static final byte[] KEY = "Jefe".getBytes(UTF_8);
    private static final String MESSAGE = "what do ya want for nothing?";
    /** Test case 2 of RFC 4231. */
    private static final String HMAC = "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843";

    @Test
    void isThatOfTheStandard() {
        assertThat(HexFormat.of().formatHex(HmacSha256.of(KEY, MESSAGE))).isEqualTo(HMAC);
    }

    @Test
    void isOfTheFirstBytesAndTheSameEachTime() {
        HmacSha256 hmac = new HmacSha256(KEY);
        byte[] longer = (MESSAGE + "more").getBytes(UTF_8);
        for (int i = 0; i < 2; i++) {
            assertThat(HexFormat.of().formatHex(hmac.of(longer, MESSAGE.length())))
                    .isEqualTo(HMAC);
        }
    }
}
