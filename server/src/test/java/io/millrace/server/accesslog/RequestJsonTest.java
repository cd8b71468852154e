package io.millrace.server.accesslog;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.StringValue;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.HttpDestination;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestJsonTest {
    @Test
    void aFieldThatNobodyDeclaredIsPrivate() {
        assertThat(RequestJson.of(StringValue.of("hunter2"))).hasToString("{\"value\":\"***\"}");
    }

    @Test
    void declaredFieldsAndMapsAreShown() {
        assertThat(RequestJson.of(CreateStreamRequest.newBuilder()
                        .setStreamName("orders")
                        .putTags("team", "shop")
                        .build()))
                .hasToString("{\"streamName\":\"orders\",\"tags\":[{\"key\":\"team\",\"value\":\"shop\"}]}");
    }

    @ParameterizedTest
    @CsvSource({
        "https://hooks.example.com:8443/T0/secret?token=secret, https://hooks.example.com:8443/***",
        "HTTP://[::1]#secret, HTTP://[::1]/***",
        "https://ann:secret@example.com/, https://***@example.com/",
        "https://ann:1234/5678@example.com/, ***",
        "https://example.com;secret, ***",
        "secret, ***"
    })
    void ofAUrlOnlyTheOriginIsShown(String url, String shown) {
        assertThat(RequestJson.of(HttpDestination.newBuilder().setUrl(url).build())
                        .path("url")
                        .asText())
                .isEqualTo(shown);
    }
}
