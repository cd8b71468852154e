package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.auth.SealingKeys;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PasswordsTest {
    @Test
    void equalAttemptsDoNotFillTheQueue() {
        MetadataImage image = GuardedPort.cluster(FeatureLevels.KNOWN);
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        ThreadFactory held = task -> new Thread(() -> {
            released.join();
            task.run();
        });
        try (Passwords passwords = new Passwords(() -> image, () -> SealingKeys.of(List.of("key")), held)) {
            var attempts = Stream.generate(() -> passwords.verify("shop", "outdated"))
                    .limit(1000)
                    .toList();
            released.complete(true);
            assertThat(attempts)
                    .allSatisfy(attempt -> assertThat(attempt.join()).isEmpty());
        } finally {
            released.complete(true);
        }
    }
}
