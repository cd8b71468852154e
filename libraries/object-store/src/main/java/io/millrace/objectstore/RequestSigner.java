package io.millrace.objectstore;

import java.net.URI;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.HttpSigner;

/** Signs the requests to one service with Signature Version 4. It looks up no credentials before the first one. Thread-safe. */
public final class RequestSigner {

    /** The header with the secret token of temporary credentials. */
    public static final String SESSION_TOKEN = "X-Amz-Security-Token";

    private static final Pattern AMAZON_HOST = Pattern.compile(".+\\.(?:amazonaws\\.com(?:\\.cn)?|api\\.aws)");

    private final AwsV4HttpSigner signer = AwsV4HttpSigner.create();
    private final String signingName;
    private final String region;
    private final Optional<String> profile;
    private final boolean useRole;
    private @Nullable AwsCredentialsProvider provider;

    /**
     * Uses the same credentials as a {@link Place}, so the machine's role counts only if the service is Amazon's.
     *
     * @param profile an AWS profile to use instead of the environment
     */
    public RequestSigner(URI service, String signingName, String region, Optional<String> profile) {
        this.signingName = signingName;
        this.region = region;
        this.profile = profile;
        useRole = isAmazon(service);
    }

    static boolean isAmazon(URI service) {
        return AMAZON_HOST
                .matcher(String.valueOf(service.getHost()).toLowerCase(Locale.ROOT))
                .matches();
    }

    /**
     * Returns the headers to add to a request. The credentials are resolved each time, because they can be renewed.
     *
     * @param method {@code GET} or {@code POST}
     * @throws ObjectStoreException if there are no credentials
     */
    public Map<String, String> headers(String method, URI url, byte[] body, Instant now) {
        AwsCredentials credentials = credentials();
        Map<String, String> headers = new HashMap<>();
        signer.sign(it -> it.identity(credentials)
                        .request(SdkHttpRequest.builder()
                                .method(SdkHttpMethod.fromValue(method))
                                .uri(url)
                                .build())
                        .payload(ContentStreamProvider.fromByteArray(body))
                        .putProperty(HttpSigner.SIGNING_CLOCK, Clock.fixed(now, ZoneOffset.UTC))
                        .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, signingName)
                        .putProperty(AwsV4HttpSigner.REGION_NAME, region))
                .request()
                .forEachHeader((name, values) -> headers.put(name, String.join(",", values)));
        return headers;
    }

    private AwsCredentials credentials() {
        try {
            return provider().resolveCredentials();
        } catch (RuntimeException e) {
            throw new ObjectStoreException("this server cannot load AWS credentials (" + e.getMessage() + ")", e);
        }
    }

    private synchronized AwsCredentialsProvider provider() {
        if (provider == null) {
            provider = S3Connection.credentials(profile, useRole);
        }
        return provider;
    }
}
