package io.millrace.mirror.kinesis;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.net.HttpCalls;
import io.millrace.mirror.migration.MigrationException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProviderChain;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;

/** Calls Kinesis, DynamoDB or Glue in their JSON protocol. It never asks an instance metadata service for credentials. One thread. */
public final class AwsService implements AwsCalls {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** A response has up to 14 MB. */
    private static final Duration BODY_TIMEOUT = Duration.ofMinutes(3);

    private static final int MAX_ATTEMPTS = 7;
    private static final Set<String> THROTTLED = Set.of(
            "ProvisionedThroughputExceededException",
            "LimitExceededException",
            "ThrottlingException",
            "KMSThrottlingException",
            "OperationTimeoutException",
            "RequestLimitExceeded");

    private final HttpClient http = HttpCalls.client(TIMEOUT).build();
    private final AwsV4HttpSigner signer = AwsV4HttpSigner.create();
    private final AwsCredentialsProvider credentials = AwsCredentialsProviderChain.of(
            SystemPropertyCredentialsProvider.create(),
            EnvironmentVariableCredentialsProvider.create(),
            ProfileCredentialsProvider.create());
    private final Api api;
    private final String region;
    private final URI endpoint;
    private final Consumer<Duration> pause;

    /** A service, and how requests name it. */
    public enum Api {
        KINESIS("kinesis", "Kinesis_20131202", "1.1"),
        DYNAMODB("dynamodb", "DynamoDB_20120810", "1.0"),
        GLUE("glue", "AWSGlue", "1.1");

        private final String signingName;
        private final String target;
        private final String jsonVersion;

        Api(String signingName, String target, String jsonVersion) {
            this.signingName = signingName;
            this.target = target;
            this.jsonVersion = jsonVersion;
        }
    }

    /** @param endpoint replaces Amazon's endpoint for the region */
    public AwsService(Api api, String region, Optional<URI> endpoint, Consumer<Duration> pause) {
        this.api = api;
        this.region = region;
        this.pause = pause;
        String domain = region.startsWith("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com";
        this.endpoint = endpoint.orElseGet(() -> URI.create("https://" + api.signingName + "." + region + domain));
    }

    @Override
    public JsonNode call(String operation, Map<String, ?> input) {
        String what = operation + " at " + endpoint;
        try {
            byte[] body = JSON.writeValueAsBytes(input);
            for (int attempt = 1; ; attempt++) {
                HttpResponse<byte[]> response = HttpCalls.send(
                        http, signed(operation, body), HttpResponse.BodyHandlers.ofByteArray(), BODY_TIMEOUT);
                if (response.statusCode() == 200) {
                    return JSON.readTree(response.body());
                }
                JsonNode error = error(response.body());
                String type = error.path("__type")
                        .asText("HTTP " + response.statusCode())
                        .replaceFirst(".*#", "");
                String message = what + " failed with " + type + ": "
                        + error.path("message").asText(error.path("Message").asText());
                if (type.equals("ExpiredIteratorException")) {
                    throw new MillraceException(ErrorCode.EXPIRED_ITERATOR, message);
                }
                if (type.equals("EntityNotFoundException")) {
                    throw new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, message);
                }
                if (response.statusCode() < 500 && response.statusCode() != 429 && !THROTTLED.contains(type)) {
                    throw new MigrationException(message);
                }
                if (attempt == MAX_ATTEMPTS) {
                    throw new MillraceException(ErrorCode.UNAVAILABLE, message);
                }
                pause.accept(Duration.ofMillis(100L << attempt));
            }
        } catch (IOException e) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, what + " failed: " + e, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MigrationException(what + " was interrupted.", e);
        }
    }

    private static JsonNode error(byte[] body) {
        try {
            return JSON.readTree(body);
        } catch (IOException notJson) {
            return JSON.createObjectNode();
        }
    }

    private HttpRequest signed(String operation, byte[] body) {
        AwsCredentials identity;
        try {
            identity = credentials.resolveCredentials();
        } catch (RuntimeException e) {
            throw new MigrationException(
                    "There are no AWS credentials. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE.",
                    e);
        }
        SdkHttpRequest plain = SdkHttpRequest.builder()
                .method(SdkHttpMethod.POST)
                .uri(endpoint)
                .putHeader("Content-Type", "application/x-amz-json-" + api.jsonVersion)
                .putHeader("X-Amz-Target", api.target + "." + operation)
                .build();
        HttpRequest.Builder request = HttpRequest.newBuilder(plain.getUri())
                .timeout(TIMEOUT)
                .POST(HttpRequest.BodyPublishers.ofByteArray(body));
        signer.sign(it -> it.identity(identity)
                        .request(plain)
                        .payload(ContentStreamProvider.fromByteArray(body))
                        .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, api.signingName)
                        .putProperty(AwsV4HttpSigner.REGION_NAME, region))
                .request()
                .forEachHeader((name, values) -> {
                    if (!name.equalsIgnoreCase("Host")) {
                        values.forEach(value -> request.header(name, value));
                    }
                });
        return request.build();
    }
}
