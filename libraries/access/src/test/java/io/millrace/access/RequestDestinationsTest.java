package io.millrace.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestDestinationsTest {

    @Test
    void theBucketOfACatalogsArnTheTokenEndpointAndTransformationsCount() {
        CreateDeliveryRequest.Builder request = CreateDeliveryRequest.newBuilder();
        request.getSpecBuilder().addProcessorsBuilder().setFunction("arn:aws:lambda:r:1:function:clean:7");
        request.getSpecBuilder()
                .getHttpBuilder()
                .getIcebergBuilder()
                .setName("team.t")
                .setCatalogArn("arn:aws:s3tables:r:1:bucket/payroll")
                .setOauthUrl("https://login.example.com/token");

        assertThat(RequestDestinations.of(request.build()))
                .containsExactlyInAnyOrder(
                        "iceberg:team.t", "s3://payroll", "https://login.example.com", "handler:clean");
    }

    @ParameterizedTest
    @CsvSource({
        "'', mail, handler:mail",
        "'', team-a:function:mail, handler:mail",
        "HTTPS://Shop.example.com:0444/a?b, '', https://shop.example.com:444",
        "https://shop.example.com/to/a@b, '', https://shop.example.com",
        "https://a:b@shop.example.com, '', https://shop.example.com",
        "https://shop example, '', ***"
    })
    void aFunctionsDestinationIsItsHostOrItsHandler(String url, String handler, String destination) {
        CreateFunctionRequest.Builder request = CreateFunctionRequest.newBuilder();
        request.getSpecBuilder().setUrl(url).setHandler(handler);

        assertThat(RequestDestinations.of(request.build())).containsExactly(destination);
    }
}
