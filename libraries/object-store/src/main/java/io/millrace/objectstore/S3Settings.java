package io.millrace.objectstore;

import java.net.URI;
import java.util.Optional;

/**
 * How to reach an S3 store.
 *
 * @param endpoint the URL of the store, or empty for Amazon S3
 * @param region the region, or empty to use that of the environment or the profile
 * @param pathStyle whether the bucket is part of the URL's path instead of its host name
 * @param profile the profile of the AWS configuration files that has the credentials, or empty to use the environment
 * @param useRole whether credentials may also come from the role of the machine or pod
 */
public record S3Settings(
        Optional<URI> endpoint, Optional<String> region, boolean pathStyle, Optional<String> profile, boolean useRole) {

    /** Stores other than Amazon S3 require a region in signatures, and most accept any. */
    public static final String DEFAULT_REGION = "us-east-1";
}
