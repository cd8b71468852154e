package io.millrace.cli.backup.place;

import io.millrace.cli.terminal.CommandFailure;
import java.net.URI;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** How to reach an S3 store; what is left out comes from the environment and files that every AWS tool reads. */
final class S3Options {

    /** Stores that are not Amazon's want some region in signatures, and most do not care which. */
    private static final String ANY_REGION = "us-east-1";

    @Option(
            names = "--s3-endpoint",
            paramLabel = "URL",
            description = "The store of s3:// when it is not Amazon's; else AWS_ENDPOINT_URL_S3.")
    private @Nullable URI endpoint;

    @Option(
            names = "--s3-region",
            paramLabel = "REGION",
            description = "Region of the bucket; else AWS_REGION or the profile's.")
    private @Nullable String region;

    @Option(
            names = "--s3-path-style",
            negatable = true,
            description =
                    "The bucket in the path of addresses, not in the host name; the rule for stores that are not Amazon's.")
    private @Nullable Boolean pathStyle;

    /**
     * The store when it is not Amazon's: what the option says, or else what every AWS tool goes by, {@code AWS_ENDPOINT_URL_S3} and {@code
     * endpoint_url} of a profile among others.
     */
    private Optional<URI> ownStore() {
        if (endpoint != null) {
            return Optional.of(endpoint);
        }
        // The SDK alone knows all the places. This client makes no call, so any region will do.
        try (S3Client asConfigured = S3Client.builder()
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .region(Region.of(ANY_REGION))
                .build()) {
            return asConfigured.serviceClientConfiguration().endpointOverride();
        } catch (SdkException e) {
            throw CommandFailure.refused("the address of the S3 store cannot be used: " + e.getMessage(), e);
        }
    }

    /** As the environment or the profile has it, without asking the machine's provider: that is for Amazon's store. */
    private static Region regionOfOwnStore() {
        try {
            return new AwsRegionProviderChain(new SystemSettingsRegionProvider(), new AwsProfileRegionProvider())
                    .getRegion();
        } catch (SdkClientException nobodySays) {
            return Region.of(ANY_REGION);
        }
    }

    /** Connects to nothing yet. Credentials are looked for at the first call. */
    S3Client client() {
        Optional<URI> own = ownStore();
        S3ClientBuilder builder = S3Client.builder()
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                // What newer clients add to each request, older stores refuse; the hashes of a back-up say more.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(service -> service.chunkedEncodingEnabled(false))
                .forcePathStyle(pathStyle == null ? own.isPresent() : pathStyle);
        own.ifPresent(builder::endpointOverride);
        if (region != null) {
            builder.region(Region.of(region));
        } else if (own.isPresent()) {
            builder.region(regionOfOwnStore());
        }
        return builder.build();
    }

    /** Whom {@link #client} asks, for messages. */
    String store() {
        return ownStore().map(URI::toString).orElse("Amazon S3");
    }
}
