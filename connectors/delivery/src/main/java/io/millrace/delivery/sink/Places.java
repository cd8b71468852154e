package io.millrace.delivery.sink;

import io.millrace.common.delivery.Buckets;
import io.millrace.common.env.RandomSource;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProviderChain;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** The places of a server. Who defines deliveries names buckets; where those are, and with which credentials, says the operator alone. Any thread. */
public final class Places implements AutoCloseable {

    private final List<Place> places;
    private final RandomSource random;
    private final Map<Place.Store, S3Client> clients = new ConcurrentHashMap<>();

    /** @param places the first that has a bucket counts */
    public Places(List<Place> places, RandomSource random) {
        this.places = List.copyOf(places);
        this.random = random;
    }

    /**
     * Where the objects of a bucket go. Asks nobody.
     *
     * @throws SinkException when no place has the bucket
     */
    public Sink sink(String bucket) {
        if (!Buckets.canBe(bucket)) {
            throw new SinkException(
                    "'" + bucket + "' is not a bucket's name: 3 to 63 small letters, digits, dots and hyphens");
        }
        Place place = places.stream()
                .filter(candidate -> candidate.has(bucket))
                .findFirst()
                .orElseThrow(() -> new SinkException("no place has the bucket '" + bucket
                        + "'; write it into delivery.places of the servers, as in " + bucket + "=https://store:9000"));
        if (place.target() instanceof Place.Directory directory) {
            return new DirectorySink(directory.path(), bucket, random);
        }
        Place.Store store = (Place.Store) place.target();
        return new S3Sink(
                clients.computeIfAbsent(store, Places::client),
                bucket,
                store.endpoint().isEmpty() ? S3Sink.Owner.AMAZON : S3Sink.Owner.OTHERS,
                new S3Failures(bucket, store.endpoint().map(URI::toString).orElse("Amazon S3")));
    }

    /** Connects to nothing yet. */
    private static S3Client client(Place.Store store) {
        S3ClientBuilder builder = S3Client.builder()
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .region(Region.of(store.region()))
                .credentialsProvider(credentials(store))
                // What newer clients add to each request, older stores refuse; each part has its MD5.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(service -> service.chunkedEncodingEnabled(false))
                .forcePathStyle(store.pathStyle());
        store.endpoint().ifPresent(builder::endpointOverride);
        return builder.build();
    }

    /** Only for Amazon's own store is the machine asked for a role: elsewhere nobody may answer there, or somebody else. */
    private static AwsCredentialsProvider credentials(Place.Store store) {
        @Nullable String profile = store.profile().orElse(null);
        if (store.endpoint().isEmpty()) {
            return DefaultCredentialsProvider.builder().profileName(profile).build();
        }
        return profile != null
                ? ProfileCredentialsProvider.create(profile)
                : AwsCredentialsProviderChain.of(
                        SystemPropertyCredentialsProvider.create(),
                        EnvironmentVariableCredentialsProvider.create(),
                        ProfileCredentialsProvider.create());
    }

    @Override
    public void close() {
        clients.values().forEach(S3Client::close);
    }
}
