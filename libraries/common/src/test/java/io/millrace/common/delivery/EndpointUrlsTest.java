package io.millrace.common.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpAttribute;
import io.millrace.proto.api.v1.HttpDestination;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EndpointUrlsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            https://search.example:9200            | https://search.example:9200
            https://hooks.example/                 | https://hooks.example/
            https://hooks.example/services/SECRET  | https://hooks.example/***
            https://hooks.example?key=SECRET       | https://hooks.example/***
            http://[::1]:80/#SECRET                | http://[::1]:80/***
            https://ann:SECRET@hooks.example       | https://***@hooks.example
            https://SECRET:12/34@hooks.example     | ***
            https://hooks.example/a SECRET         | ***
            ann:SECRET                             | ***
            """)
    void onlySchemeHostAndPortAreShown(String url, String shown) {
        assertThat(EndpointUrls.hidden(url)).isEqualTo(shown);
    }

    @Test
    void anUpdateWithHiddenValuesKeepsThem() {
        DeliverySpec spec = DeliverySpec.newBuilder()
                .setHttp(HttpDestination.newBuilder()
                        .setUrl("https://hooks.example/SECRET")
                        .addAttributes(
                                HttpAttribute.newBuilder().setName("token").setValue("SECRET")))
                .build();
        DeliverySpec shown = EndpointUrls.hidden(spec);
        assertThat(shown.toString()).contains("hooks.example", "token").doesNotContain("SECRET");
        assertThat(EndpointUrls.restored(shown, spec)).isEqualTo(spec);
    }
}
