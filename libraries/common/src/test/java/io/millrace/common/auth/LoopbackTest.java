package io.millrace.common.auth;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LoopbackTest {

    @ParameterizedTest
    @ValueSource(strings = {"localhost", "LocalHost", "127.0.0.1", "127.1.2.3", "::1", "[::1]"})
    void isThisMachine(String host) {
        assertThat(Loopback.isHost(host)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "localhost.example.com", "127.0.0.1.example.com", "127.example.com", "10.0.0.1", "::", "::10"
            })
    void isAnother(String host) {
        assertThat(Loopback.isHost(host)).isFalse();
    }
}
