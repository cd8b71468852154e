package io.millrace.backup.place;

import io.millrace.objectstore.Problem;
import io.millrace.objectstore.S3Connection;
import io.millrace.objectstore.S3Settings;
import java.net.URI;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** How to reach an S3 store; what is left out comes from the environment and files that every AWS tool reads. */
final class S3Options {

    @Option(
            names = "--s3-endpoint",
            paramLabel = "URL",
            description = "URL of an S3 store other than Amazon S3. Default: AWS_ENDPOINT_URL_S3.")
    private @Nullable URI endpoint;

    @Option(
            names = "--s3-region",
            paramLabel = "REGION",
            description = "Region of the bucket. Default: AWS_REGION or the profile's region.")
    private @Nullable String region;

    @Option(
            names = "--s3-path-style",
            negatable = true,
            description =
                    "Put the bucket in the URL's path instead of its host name. This is the default for stores other than Amazon S3.")
    private @Nullable Boolean pathStyle;

    /** Combines the options with the environment. */
    S3Settings settings() {
        Optional<URI> store =
                Optional.ofNullable(endpoint).or(() -> BackupPlace.translate(S3Connection::configuredEndpoint));
        return new S3Settings(
                store,
                Optional.ofNullable(region),
                pathStyle == null ? store.isPresent() : pathStyle,
                Optional.empty(),
                /* useRole= */ true);
    }

    /** Tells the user of a command how to fix a problem. */
    static String remedy(Problem problem) {
        return switch (problem) {
            case NO_BUCKET -> "create it, or correct the name or --s3-endpoint";
            case OTHER_REGION, NO_REGION -> "set the region with --s3-region or AWS_REGION";
            case ARCHIVED ->
                "restore them first, with 'aws s3api restore-object' for each of them or a batch job, or name a backup"
                        + " that is not archived";
            case BAD_CREDENTIALS -> "check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN and AWS_PROFILE";
            case NO_CREDENTIALS ->
                "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or give this machine or pod a role";
            case DENIED ->
                "the credentials need s3:ListBucket on the bucket, and s3:GetObject, s3:PutObject, s3:DeleteObject"
                        + " and s3:AbortMultipartUpload on its objects";
            case NO_RESPONSE -> "check --s3-endpoint, --s3-region and the network";
            case NO_DIRECTORY, WRONG_CLOCK, BUSY, LOCKED, OTHER -> "";
        };
    }
}
