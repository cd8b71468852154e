package io.millrace.kinesislibs;

import java.nio.file.Path;
import java.time.Duration;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;

/** The access key, or the role and token file, among a program's arguments. */
final class Credentials {

    private Credentials() {}

    static AwsCredentialsProvider of(Options options) {
        if (!options.has("role")) {
            return key(options);
        }
        StsClient sts = StsClient.builder()
                .endpointOverride(options.address("kinesis"))
                .region(Region.US_EAST_1)
                .credentialsProvider(key(options))
                .build();
        return StsWebIdentityTokenFileCredentialsProvider.builder()
                .stsClient(sts)
                .roleArn(options.text("role"))
                .roleSessionName(options.text("worker"))
                .webIdentityTokenFile(Path.of(options.text("token-file")))
                // The defaults are longer than the sessions of a test.
                .prefetchTime(Duration.ofSeconds(6))
                .staleTime(Duration.ofSeconds(4))
                .build();
    }

    private static AwsCredentialsProvider key(Options options) {
        return StaticCredentialsProvider.create(
                AwsBasicCredentials.create(options.text("access-key"), options.text("secret-key")));
    }
}
