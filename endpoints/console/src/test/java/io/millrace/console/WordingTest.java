package io.millrace.console;

import static io.millrace.common.error.ConstraintMessages.missing;
import static io.millrace.common.error.ConstraintMessages.summary;
import static io.millrace.common.error.ConstraintMessages.violation;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.util.List;
import org.junit.jupiter.api.Test;

class WordingTest {

    private static String worded(String message) {
        return Wording.of(new MillraceException(ErrorCode.VALIDATION, message));
    }

    @Test
    void namesTheFieldTheValueAndTheRuleOfEachViolation() {
        List<String> violations = List.of(
                violation("streamName", "it's; bad", "satisfy regular expression pattern: [a-zA-Z0-9_.-]+"),
                violation("shardCount", 0, "have value greater than or equal to 1"),
                violation("tags.1.key", "abc", "have length less than or equal to 2"),
                missing("records.1.member.partitionKey"));

        assertThat(worded(summary(4, violations)))
                .isEqualTo(
                        "The stream name 'it's; bad' must have only letters, digits, underscores, periods and hyphens."
                                + " The shard count '0' must be at least 1. The key 'abc' must have a length of at most 2."
                                + " The partition key is missing.");
    }

    @Test
    void hidesTheTermsOfTheTransport() {
        assertThat(worded("the request is invalid: Not an uint32 value: \"1.5\""))
                .isEqualTo("'1.5' is out of range, or not a whole number from 0.");
        assertThat(worded("deadline exceeded after 14.999s")).isEqualTo("The cluster did not respond in time.");
    }

    @Test
    void leavesOtherMessagesAsTheyAre() {
        assertThat(worded("ada already exists")).isEqualTo("ada already exists");
    }
}
