package io.millrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.AdminClient;
import io.millrace.client.EncryptionClient;
import io.millrace.client.StreamDescription;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.testkit.SimulatedEnvironment;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class DeadLetterEncryptionTest {

    @ParameterizedTest
    @EnumSource(names = {"ACTIVE", "UPDATING"})
    void aWorkerWaitsForTheEncryptionThatAnotherOneHasStarted(StreamStatus status) {
        List<Object> awaited = new ArrayList<>();
        Object cluster = Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {EncryptionClient.class, AdminClient.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "keyId" -> Optional.of("key");
                    case "describeStream" ->
                        new StreamDescription(
                                "letters", 1, status, Duration.ofDays(1), Instant.EPOCH, 1, 0, 1, StreamMode.ON_DEMAND);
                    case "awaitActive" -> awaited.add(arguments[0]);
                    default -> throw new UnsupportedOperationException(method.getName());
                });

        new DeadLetterEncryption(
                        (EncryptionClient) cluster, (AdminClient) cluster, new SimulatedEnvironment(1).time(), () -> {})
                .protect("orders", "letters");

        assertThat(awaited).isEqualTo(status == StreamStatus.UPDATING ? List.of("letters") : List.of());
    }
}
