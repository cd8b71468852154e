package io.millrace.kinesislibs;

import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;

/** The access key among a program's arguments. */
final class Credentials {

    private Credentials() {}

    static AwsCredentialsProvider of(Options options) {
        return StaticCredentialsProvider.create(
                AwsBasicCredentials.create(options.text("access-key"), options.text("secret-key")));
    }
}
