package io.millrace.objectstore;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.time.Instant;
import java.util.Optional;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestSignerTest {

    /** Only the names are examined; nothing is contacted. */
    @ParameterizedTest
    @CsvSource({
        "glue.eu-west-1.amazonaws.com, true",
        "S3TABLES.cn-north-1.amazonaws.com.cn, true",
        "s3tables.us-east-1.api.aws, true",
        "amazonaws.com.example.com, false",
        "127.0.0.1, false"
    })
    void theMachinesRoleIsOnlyForAmazon(String host, boolean isAmazon) {
        assertThat(RequestSigner.isAmazon(URI.create("https://" + host + "/iceberg")))
                .isEqualTo(isAmazon);
    }

    /** The expected signature is that of botocore. */
    @Test
    void signsAnArnInThePathAsAmazonsClientsDo() {
        Properties before = (Properties) System.getProperties().clone();
        try {
            System.setProperty("aws.disableEc2Metadata", "true");
            System.setProperty("aws.accessKeyId", "dummy");
            System.setProperty("aws.secretAccessKey", "dummy-secret");
            System.setProperty("aws.sessionToken", "dummy-token");
            URI url = URI.create(
                    "https://catalog.example/iceberg/v1/arn%3Aaws%3As3tables%3Aeu-west-1%3A123456789012%3Abucket%2Flake"
                            + "/namespaces/a%1Fb/tables?warehouse=a%3Ab%2Fc%20d");
            assertThat(new RequestSigner(url, "s3tables", "eu-west-1", Optional.empty())
                            .headers("POST", url, new byte[] {'{', '}'}, Instant.parse("2026-01-01T00:00:00Z"))
                            .get("Authorization"))
                    .endsWith("Signature=456ed87fb64425b843ce3128ba431de422efa17faddae8648e22ae4792a5f55e");
        } finally {
            System.setProperties(before);
        }
    }
}
