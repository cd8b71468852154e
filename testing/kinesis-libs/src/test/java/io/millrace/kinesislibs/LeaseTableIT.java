package io.millrace.kinesislibs;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each call that the KCL and other readers make for their leases is answered as DynamoDB's protocol wants it, here as by dynalite. */
class LeaseTableIT {

    @Test
    @Needs(Tool.NODE)
    void answersAsTheReferenceDoes() {
        List<String> expected;
        try (LeaseStore reference = LeaseStore.start();
                LeaseCalls calls = new LeaseCalls(reference.url())) {
            expected = calls.run();
        }
        try (LeaseCalls calls = new LeaseCalls(KinesisServers.shared().url(0))) {
            assertThat(calls.run()).containsExactlyElementsOf(expected);
        }
    }

    /** The reference lacks this operation. */
    @Test
    void aTableHasNoPointInTimeRecovery() {
        try (LeaseCalls calls = new LeaseCalls(KinesisServers.shared().url(0))) {
            assertThat(calls.backups()).containsExactly("before: ResourceNotFoundException", "after: DISABLED");
        }
    }
}
