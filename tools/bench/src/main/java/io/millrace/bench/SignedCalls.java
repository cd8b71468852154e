package io.millrace.bench;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;

/** Calls the JSON protocols of the Kinesis port, signed with an access key (Signature Version 4). Thread-safe. */
final class SignedCalls {

    enum Api {
        STREAMS("kinesis", "Kinesis_20131202", "application/x-amz-json-1.1"),
        LEASE_TABLES("dynamodb", "DynamoDB_20120810", "application/x-amz-json-1.0"),
        QUEUES("sqs", "AmazonSQS", "application/x-amz-json-1.0");

        private final String service;
        private final String version;
        private final String contentType;

        Api(String service, String version, String contentType) {
            this.service = service;
            this.version = version;
            this.contentType = contentType;
        }
    }

    /** The error of one record. */
    record Rejection(String code, String message) {}

    /** The server answered a call with an error. */
    static final class RejectedException extends IOException {

        private static final long serialVersionUID = 1L;
        private static final Pattern TYPE = Pattern.compile("\"__type\"\\s*:\\s*\"(?:[^\"#]*#)?([^\"]+)\"");

        private final String code;

        RejectedException(String operation, int status, String body) {
            super(operation + " was rejected: " + body);
            Matcher type = TYPE.matcher(body);
            code = type.find() ? type.group(1) : "HTTP " + status;
        }

        String code() {
            return code;
        }
    }

    private static final int OK = 200;
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String REGION = "us-east-1";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final AwsV4HttpSigner signer = AwsV4HttpSigner.create();
    private final AwsCredentialsIdentity key;

    SignedCalls(String accessKey, String secret) {
        key = AwsCredentialsIdentity.create(accessKey, secret);
    }

    /**
     * Makes a call and waits for its answer, which is JSON.
     *
     * @param url of a server's Kinesis port
     * @throws RejectedException if the server answers with an error
     */
    String call(String url, Api api, String operation, String body) throws IOException, InterruptedException {
        return new String(call(url, api, operation, body.getBytes(StandardCharsets.UTF_8)), StandardCharsets.UTF_8);
    }

    byte[] call(String url, Api api, String operation, byte[] body) throws IOException, InterruptedException {
        URI uri = URI.create(url + "/");
        HttpRequest.Builder request =
                HttpRequest.newBuilder(uri).timeout(TIMEOUT).POST(HttpRequest.BodyPublishers.ofByteArray(body));
        SdkHttpRequest plain = SdkHttpRequest.builder()
                .method(SdkHttpMethod.POST)
                .uri(uri)
                .putHeader("Content-Type", api.contentType)
                .putHeader("X-Amz-Target", api.version + "." + operation)
                .build();
        signer.sign(it -> it.identity(key)
                        .request(plain)
                        .payload(() -> new ByteArrayInputStream(body))
                        .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, api.service)
                        .putProperty(AwsV4HttpSigner.REGION_NAME, REGION))
                .request()
                .forEachHeader((name, values) -> {
                    // The HTTP client sets the host itself.
                    if (!name.equalsIgnoreCase("Host")) {
                        values.forEach(value -> request.header(name, value));
                    }
                });
        HttpResponse<byte[]> answer = http.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
        if (answer.statusCode() != OK) {
            throw new RejectedException(
                    operation, answer.statusCode(), new String(answer.body(), StandardCharsets.UTF_8));
        }
        return answer.body();
    }
}
