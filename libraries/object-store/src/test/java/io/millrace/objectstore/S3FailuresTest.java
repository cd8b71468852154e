package io.millrace.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.UnknownHostException;
import java.util.List;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Responses that the store of {@link S3ObjectStoreTest} never gives. */
class S3FailuresTest {

    private final S3Failures failures = new S3Failures("backups", "https://store:9000", problem -> "fix " + problem);

    @Test
    void deniedAccessSaysWhatIsNeeded() {
        assertSays(
                answer(403, "AccessDenied"),
                "access to bucket 'backups' at https://store:9000 is denied (AccessDenied)",
                "fix DENIED");
        assertSays(answer(403, ""), "access to bucket 'backups' at https://store:9000 is denied;");
    }

    @Test
    void anotherRegionIsNamed() {
        assertSays(answer(301, "PermanentRedirect"), "in another region, eu-central-1", "fix OTHER_REGION");
        assertSays(answer(400, "AuthorizationHeaderMalformed"), "in another region, eu-central-1");
    }

    @Test
    void wrongCredentialsAreNotDeniedAccess() {
        assertSays(answer(403, "InvalidAccessKeyId"), "does not accept the credentials (InvalidAccessKeyId)");
        assertSays(answer(403, "SignatureDoesNotMatch"), "does not accept the credentials", "fix BAD_CREDENTIALS");
        assertSays(answer(403, "ExpiredToken"), "does not accept the credentials (ExpiredToken)");
        assertSays(answer(403, "RequestTimeTooSkewed"), "clock is wrong");
    }

    @Test
    void archivedObjectsAreNotDeniedAccess() {
        assertSays(answer(403, "InvalidObjectState"), "objects in bucket 'backups' are archived", "fix ARCHIVED");
        assertSays(answer(403, "ObjectNotInActiveTierError"), "are archived");
    }

    @Test
    void aCompletionThatFailsLateOrOverlapsItsFirstAttemptMayBeRepeated() {
        for (SdkException failure :
                List.of(answer(200, "InternalError"), answer(200, "SlowDown"), answer(409, "OperationAborted"))) {
            assertThatThrownBy(() -> failures.translate(() -> {
                        throw failure;
                    }))
                    .isInstanceOfSatisfying(
                            ObjectStoreException.class,
                            e -> assertThat(e.problem()).isEqualTo(Problem.BUSY));
        }
    }

    @Test
    void whatNobodyKnowsIsPassedOn() {
        assertSays(answer(507, "BucketQuotaExceeded"), "https://store:9000 rejected", "BucketQuotaExceeded, as told");
    }

    @Test
    void aHostThatNobodyKnowsIsNamed() {
        SdkException wrapped = SdkClientException.create("wrapped", new UnknownHostException("store"));
        assertSays(wrapped, "no response from https://store:9000 (UnknownHostException: store)");
    }

    @Test
    void missingCredentialsAndRegionsSayWhereToSetThem() {
        assertSays(
                SdkClientException.create("Unable to load credentials from any of the providers in the chain"),
                "no credentials for https://store:9000",
                "fix NO_CREDENTIALS");
        assertSays(SdkClientException.create("Unable to load region from any of the providers"), "fix NO_REGION");
    }

    private void assertSays(SdkException failure, String... words) {
        assertThatThrownBy(() -> failures.translate(() -> {
                    throw failure;
                }))
                .isInstanceOf(ObjectStoreException.class)
                .hasMessageContainingAll(words)
                .hasCause(failure);
    }

    private static SdkException answer(int status, String code) {
        SdkHttpResponse response = SdkHttpResponse.builder()
                .statusCode(status)
                .putHeader("x-amz-bucket-region", "eu-central-1")
                .build();
        return S3Exception.builder()
                .statusCode(status)
                .awsErrorDetails(AwsErrorDetails.builder()
                        .errorCode(code)
                        .errorMessage("as told")
                        .sdkHttpResponse(response)
                        .build())
                .build();
    }
}
