package io.millrace.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.gateway.RecordedOperation;
import io.millrace.gateway.TestGateway;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MissingServicesTest {
    private final TestGateway gateway = new TestGateway(new RecordedOperation("ListStreams"));

    @AfterEach
    void stop() {
        gateway.close();
    }

    private static HttpRequest.Builder signedFor(String service, HttpRequest.Builder request) {
        return request.header(
                "Authorization",
                "AWS4-HMAC-SHA256 Credential=any/20260101/eu-west-1/" + service
                        + "/aws4_request, SignedHeaders=host, Signature=0");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            sns      | POST | x-www-form-urlencoded | ''                          | 400 | <ErrorResponse          | SNS
            ec2      | POST | x-www-form-urlencoded | ''                          | 400 | <Response><Errors>      | EC2
            route53  | GET  | ''                    | ''                          | 400 | <ErrorResponse          | 'route53'
            s3       | PUT  | xml                   | ''                          | 501 | <Error><Code>           | S3
            logs     | POST | x-amz-json-1.1        | Logs_20140328.PutLogEvents  | 400 | {"__type":"Unsupported  | CloudWatch Logs
            dynamodb | POST | x-amz-json-1.0        | DynamoDBStreams_20120810.X  | 400 | {"__type":"Unsupported  | DynamoDB Streams
            """)
    void theErrorNamesTheServiceInItsOwnProtocol(
            String service, String method, String type, String target, int status, String start, String name)
            throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(gateway.uri())
                .header("Content-Type", "application/" + type)
                .method(method, BodyPublishers.ofString("Action=CreateTopic"));
        if (!target.isEmpty()) {
            request.header("X-Amz-Target", target);
        }

        HttpResponse<byte[]> response = gateway.send(signedFor(service, request));

        assertThat(response.statusCode()).isEqualTo(status);
        assertThat(TestGateway.text(response)).startsWith(start).contains("Millrace does not provide", name);
    }

    @Test
    void anOperationOfOursIsServedWhateverItIsSignedFor() throws Exception {
        HttpResponse<byte[]> response = gateway.send(signedFor("execute-api", gateway.json("ListStreams", "{}")));

        assertThat(TestGateway.text(response)).doesNotContain("UnsupportedService");
    }
}
