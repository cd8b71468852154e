package io.millrace.objectstore;

import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProviderChain;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.utils.AttributeMap;

/** The client of one S3 store, shared by its buckets. It neither connects nor looks up credentials before the first call. Thread-safe. */
public final class S3Connection implements StoreConnection {

    /** Longer than the SDK's timeout for a response. */
    private static final Duration UPLOAD_TIMEOUT = Duration.ofSeconds(45);

    private final S3Settings settings;
    private @Nullable S3Client client;

    public S3Connection(S3Settings settings) {
        this.settings = settings;
    }

    /**
     * Returns the endpoint that AWS tools would use instead of Amazon S3, from sources such as {@code AWS_ENDPOINT_URL_S3} and a profile's
     * {@code endpoint_url}.
     *
     * @throws ObjectStoreException if the configured value is invalid
     */
    public static Optional<URI> configuredEndpoint() {
        // Only the SDK knows all the sources. This client makes no call, so its region does not matter.
        try (S3Client configured =
                builder().region(Region.of(S3Settings.DEFAULT_REGION)).build()) {
            return configured.serviceClientConfiguration().endpointOverride();
        } catch (SdkException e) {
            throw new ObjectStoreException("the address of the S3 store cannot be used: " + e.getMessage(), e);
        }
    }

    @Override
    public ObjectStore bucket(String name, Remedies remedies) {
        S3Failures failures =
                new S3Failures(name, settings.endpoint().map(URI::toString).orElse("Amazon S3"), remedies);
        return new S3ObjectStore(
                failures.translate(this::client), name, settings.endpoint().isEmpty(), failures);
    }

    synchronized S3Client client() {
        if (client == null) {
            S3ClientBuilder builder = builder()
                    .credentialsProvider(credentials(settings.profile(), settings.useRole()))
                    // Older stores reject the checksums that newer clients add by default. S3Upload sends its own.
                    .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                    .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                    .addPlugin(LegacyMd5Plugin.create())
                    .overrideConfiguration(all -> all.addExecutionInterceptor(new GoogleGenerations()))
                    .serviceConfiguration(service -> service.chunkedEncodingEnabled(false))
                    .forcePathStyle(settings.pathStyle());
            settings.endpoint().ifPresent(builder::endpointOverride);
            settings.region()
                    .map(Region::of)
                    .or(() -> settings.endpoint().map(endpoint -> localRegion()))
                    .ifPresent(builder::region);
            client = builder.build();
        }
        return client;
    }

    private static S3ClientBuilder builder() {
        return S3Client.builder().httpClientBuilder(new Transport());
    }

    /** The SDK closes only a transport that it has built. */
    private static final class Transport implements SdkHttpClient.Builder<Transport> {
        @Override
        public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
            return new WatchedUploads(UrlConnectionHttpClient.builder().buildWithDefaults(defaults), UPLOAD_TIMEOUT);
        }
    }

    /** Reads the region from the environment or the profile. The instance metadata service is consulted only for Amazon S3. */
    private static Region localRegion() {
        try {
            return new AwsRegionProviderChain(new SystemSettingsRegionProvider(), new AwsProfileRegionProvider())
                    .getRegion();
        } catch (SdkClientException notConfigured) {
            return Region.of(S3Settings.DEFAULT_REGION);
        }
    }

    static AwsCredentialsProvider credentials(Optional<String> profile, boolean useRole) {
        // The default chain would prefer the environment's key to a profile that is named.
        if (profile.isPresent()) {
            return ProfileCredentialsProvider.create(profile.get());
        }
        return useRole
                ? DefaultCredentialsProvider.builder().build()
                : AwsCredentialsProviderChain.of(
                        SystemPropertyCredentialsProvider.create(),
                        EnvironmentVariableCredentialsProvider.create(),
                        ProfileCredentialsProvider.create());
    }

    @Override
    public synchronized void close() {
        if (client != null) {
            client.close();
        }
    }
}
