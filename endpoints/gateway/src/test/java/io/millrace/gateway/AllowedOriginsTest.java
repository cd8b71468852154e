package io.millrace.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AllowedOriginsTest {
    @ParameterizedTest
    @CsvSource({
        "https://App.example.com:443/, https://app.example.com, true",
        "https://app.example.com, http://app.example.com, false",
        "https://app.example.com, https://app.example.com:8443, false",
        "https://app.example.com, https://app.example.com.other.example, false",
        "http://localhost:*, http://localhost:3000, true",
        "http://localhost:*, http://localhost, true",
        "http://localhost:*, http://localhost.other.example:3000, false",
        "http://[::1]:*, http://[::1]:3000, true",
        "http://localhost:*, null, false",
        "*, null, true"
    })
    void comparesSchemeHostAndPort(String allowed, String origin, boolean expected) {
        assertThat(new AllowedOrigins(List.of(allowed)).allows(origin)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost:3000", "https://app.example.com/page", "https://*.example.com", "null"})
    void rejectsWhatIsNoOrigin(String written) {
        assertThatThrownBy(() -> new AllowedOrigins(List.of(written))).hasMessageContaining(written);
    }
}
