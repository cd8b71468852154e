package io.millrace.cli.live;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.api.v1.LastBackup;
import io.millrace.server.config.ConfigLoader;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SupportBundleTest {
    @Test
    void noSentenceOfTheStatusHasASecretOrAUrl() {
        String secret = "0123456789abcdef";
        String failure = "https://store.example/?token=hidden rejected " + secret;
        ClusterStatusResponse status = ClusterStatusResponse.newBuilder()
                .addProblems("An upload failed: " + failure)
                .addImbalances("A move is stalled: " + failure)
                .setLastBackup(LastBackup.newBuilder().setPlace("/mnt/hidden"))
                .build();
        assertThat(SupportBundle.describe(
                        ConfigLoader.of(Map.of(
                                "cluster.secret", secret, "cluster.replication-factor", "1", "data.dir", "data")),
                        status))
                .contains("An upload failed", "A move is stalled")
                .doesNotContain(secret, "hidden");
    }
}
