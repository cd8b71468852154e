package io.millrace.common.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.common.auth.StoredSecret.Clear;
import io.millrace.common.auth.StoredSecret.Sealed;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.SystemEnvironment;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SealingKeysTest {

    private static final String OLD = "a text that only operators know";
    private static final String NEW = "another text that operators know";

    private final SystemEnvironment environment = new SystemEnvironment();
    private final RandomSource random = environment.random("seals");

    @AfterEach
    void close() {
        environment.close();
    }

    @Test
    void opensWhatItHasSealedForTheSameAccessKeyOnly() {
        SealingKeys keys = SealingKeys.of(List.of(OLD));
        Sealed sealed = keys.seal("MRAK1", "the secret", random);
        assertThat(keys.open("MRAK1", sealed)).contains("the secret");
        assertThat(keys.open("MRAK2", sealed)).isEmpty();
        assertThat(sealed.ciphertext().toStringUtf8()).doesNotContain("secret");
        assertThat(keys.seal("MRAK1", "the secret", random)).isNotEqualTo(sealed);
        byte[] damaged = sealed.ciphertext().toByteArray();
        damaged[3] ^= 1;
        assertThat(keys.open("MRAK1", new Sealed(sealed.sealingKey(), sealed.nonce(), ByteString.copyFrom(damaged))))
                .isEmpty();
    }

    @Test
    void theFirstKeySealsAndAllOpen() {
        SealingKeys before = SealingKeys.of(List.of(OLD));
        SealingKeys after = SealingKeys.of(List.of(NEW, OLD));
        Sealed old = before.seal("MRAK1", "the secret", random);
        assertThat(after.open("MRAK1", old)).contains("the secret");
        assertThat(after.hasSealed(old)).isFalse();
        Sealed anew = after.seal("MRAK1", "the secret", random);
        assertThat(after.hasSealed(anew)).isTrue();
        assertThat(before.open("MRAK1", anew)).isEmpty();
        assertThat(anew.sealingKey()).isEqualTo(after.fingerprint()).isNotEqualTo(before.fingerprint());
    }

    /** Made with another implementation of HKDF-SHA256 and AES-256-GCM: what is stored must open for ever. */
    @Test
    void theStoredFormStays() {
        Sealed stored = new Sealed(
                "e8928511",
                bytes("000102030405060708090a0b"),
                bytes("dbea16694f0877716faedfffd8b2b6a5ded542b537290a44362a"));
        assertThat(SealingKeys.of(List.of(NEW, OLD)).open("MRAK1", stored)).contains("the secret");
    }

    @Test
    void secretsInClearAreNotSealedAndNotPrinted() {
        SealingKeys keys = SealingKeys.of(List.of(""));
        Clear clear = new Clear("the secret");
        assertThat(keys.open("MRAK1", clear)).contains("the secret");
        assertThat(keys.hasSealed(clear)).isFalse();
        assertThat(clear.toString()).doesNotContain("secret");
        assertThatThrownBy(() -> SealingKeys.of(List.of())).isInstanceOf(IllegalArgumentException.class);
    }

    private static ByteString bytes(String hex) {
        return ByteString.copyFrom(HexFormat.of().parseHex(hex));
    }
}
