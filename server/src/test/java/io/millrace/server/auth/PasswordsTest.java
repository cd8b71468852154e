package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.auth.SealingKeys;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.limits.Pressure;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.testkit.SimulatedEnvironment;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PasswordsTest {
    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final Pressures pressures = new Pressures(env.time());
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();
    private final MetadataImage image = GuardedPort.cluster(FeatureLevels.KNOWN);
    private final ThreadFactory held = task -> new Thread(() -> {
        released.join();
        task.run();
    });
    private final Passwords passwords =
            new Passwords(() -> image, () -> SealingKeys.of(List.of("key")), held, env.time(), pressures);

    @AfterEach
    void close() {
        released.complete(true);
        passwords.close();
    }

    @Test
    void equalAttemptsDoNotFillTheQueue() {
        var attempts = Stream.generate(() -> passwords.verify("10.0.0.1", "shop", "outdated"))
                .limit(1000)
                .toList();
        released.complete(true);
        assertThat(attempts).allSatisfy(attempt -> assertThat(attempt.join()).isEmpty());
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.2, shop", "10.0.0.1, billing"})
    void aClientWithEverNewWrongPasswordsDoesNotDelayAnother(String address, String user) {
        var careless = IntStream.range(0, 1000)
                .mapToObj(i -> passwords.verify("10.0.0.1", "shop", "wrong" + i))
                .toList();
        assertThat(careless.getLast()).isCompletedExceptionally();

        CompletableFuture<Long> verifiedBefore = passwords
                .verify(address, user, "its own")
                .thenApply(match -> careless.stream()
                        .filter(attempt -> attempt.state() == Future.State.SUCCESS)
                        .count());
        released.complete(true);

        assertThat(verifiedBefore.join()).isOne();
        assertThat(pressures.warnings()).containsExactly(Pressure.PASSWORDS.sentences());
    }
}
