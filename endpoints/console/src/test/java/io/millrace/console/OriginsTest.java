package io.millrace.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.web.WebServer.Request;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OriginsTest {

    private final Origins origins = new Origins("streams-1.example.com", "");
    private final Origins behindProxy = new Origins("10.0.0.7", "https://streams.example.com");

    private static Request post(String host, Map<String, String> headers) {
        return new Request(
                "POST",
                host,
                "/api/call/AdminService/DeleteStream",
                "/api/call/AdminService/DeleteStream",
                "",
                Map.of(),
                name -> Optional.ofNullable(headers.get(name)),
                new byte[0],
                "127.0.0.1",
                false);
    }

    @Test
    void onlyPagesOfTheConsoleChangeThings() {
        assertThatCode(() -> origins.requireOwnPage(post(
                        "localhost:7405",
                        Map.of("origin", "http://localhost:7405", "content-type", "application/json"))))
                .doesNotThrowAnyException();
        assertThatThrownBy(() -> origins.requireOwnPage(post(
                        "localhost:7405",
                        Map.of("origin", "http://other.example", "content-type", "application/json"))))
                .hasMessageContaining("http://other.example");
        assertThatThrownBy(() -> origins.requireOwnPage(
                        post("localhost:7405", Map.of("origin", "null", "content-type", "application/json"))))
                .hasMessageContaining("null");
    }

    @Test
    void behindAProxyTheAddressIsThatOfTheBrowserOrOfTheSettings() {
        Map<String, String> headers =
                Map.of("origin", "https://streams.example.com", "content-type", "application/json");
        // The proxy passes the host on, and speaks TLS where this server does not.
        Request passedOn = post("streams.example.com", headers);
        origins.requireOwnPage(passedOn);
        assertThat(origins.address(passedOn)).isEqualTo("https://streams.example.com");
        assertThat(origins.isSecure(passedOn)).isTrue();
        // It does not.
        Request rewritten = post("millrace:7405", headers);
        assertThatThrownBy(() -> origins.requireOwnPage(rewritten)).hasMessageContaining("set console.url");
        behindProxy.requireOwnPage(rewritten);
        assertThat(behindProxy.address(rewritten)).isEqualTo("https://streams.example.com");
        assertThat(behindProxy.isOwnName("streams.example.com")).isTrue();
        assertThat(behindProxy.isSecure(post("10.0.0.7:7405", Map.of("origin", "http://10.0.0.7:7405"))))
                .isFalse();
    }

    @Test
    void onlyALoopbackNameWithoutSignsOfAProxyIsLocal() {
        assertThat(origins.route(post("localhost:7405", Map.of()))).isEqualTo(Guard.Route.LOCAL);
        assertThat(origins.route(post("streams-1.example.com", Map.of()))).isEqualTo(Guard.Route.DIRECT);
        assertThat(origins.route(post("localhost:7405", Map.of("x-forwarded-for", "203.0.113.7"))))
                .isEqualTo(Guard.Route.PROXIED);
        assertThat(behindProxy.route(post("127.0.0.1:7405", Map.of()))).isEqualTo(Guard.Route.PROXIED);
    }

    @Test
    void formsOfOtherSitesCannotSendJson() {
        assertThatThrownBy(() -> origins.requireOwnPage(post("localhost:7405", Map.of("content-type", "text/plain"))))
                .hasMessageContaining("application/json");
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1:7405", "localhost:7405", "[::1]:7405", "10.0.0.7", "Streams-1.example.com:7405"})
    void knowsItsOwnNames(String host) {
        assertThat(origins.isOwnName(host)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"rebound.example:7405", "127.0.0.1.rebound.example", "", "localhost.rebound.example:80"})
    void othersCanGiveItAnyOtherName(String host) {
        assertThat(origins.isOwnName(host)).isFalse();
    }
}
