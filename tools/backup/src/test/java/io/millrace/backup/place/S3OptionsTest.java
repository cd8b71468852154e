package io.millrace.backup.place;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.objectstore.Problem;
import io.millrace.objectstore.S3Settings;
import java.net.URI;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Where objects are looked for. The SDK takes system properties for the variables of the environment; nothing is called. */
class S3OptionsTest {

    /** AWS_ENDPOINT_URL_S3. */
    private static final String ENDPOINT = "aws.endpointUrlS3";

    private static final String STORE = "http://store:9000";

    @AfterEach
    void clear() {
        System.clearProperty(ENDPOINT);
    }

    private static S3Options options(String... arguments) {
        S3Options options = new S3Options();
        new CommandLine(CommandLine.Model.CommandSpec.create()
                        .addMixin("s3", CommandLine.Model.CommandSpec.forAnnotatedObject(options)))
                .parseArgs(arguments);
        return options;
    }

    @Test
    void anEndpointOfTheEnvironmentIsUsedLikeOneOfTheOption() {
        S3Settings expected =
                new S3Settings(Optional.of(URI.create(STORE)), Optional.empty(), true, Optional.empty(), true);
        assertThat(options("--s3-endpoint", STORE).settings()).isEqualTo(expected);
        System.setProperty(ENDPOINT, STORE);
        assertThat(options().settings()).isEqualTo(expected);
        assertThat(options("--no-s3-path-style").settings().pathStyle()).isFalse();
    }

    @Test
    void amazonS3HasTheBucketInTheHostName() {
        assertThat(options("--s3-region", "eu-central-1").settings())
                .isEqualTo(
                        new S3Settings(Optional.empty(), Optional.of("eu-central-1"), false, Optional.empty(), true));
    }

    @Test
    void remediesNameTheOptionsAndVariablesOfTheCommand() {
        assertThat(S3Options.remedy(Problem.OTHER_REGION)).contains("--s3-region");
        assertThat(S3Options.remedy(Problem.NO_REGION)).contains("--s3-region");
        assertThat(S3Options.remedy(Problem.DENIED)).contains("s3:ListBucket", "s3:PutObject");
        assertThat(S3Options.remedy(Problem.ARCHIVED)).contains("restore-object");
        assertThat(S3Options.remedy(Problem.BAD_CREDENTIALS)).contains("AWS_SECRET_ACCESS_KEY");
        assertThat(S3Options.remedy(Problem.NO_CREDENTIALS)).contains("AWS_ACCESS_KEY_ID");
    }
}
