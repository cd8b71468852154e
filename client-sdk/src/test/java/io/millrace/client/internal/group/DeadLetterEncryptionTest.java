package io.millrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.AdminClient;
import io.millrace.client.EncryptionClient;
import io.millrace.client.StreamDescription;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.testkit.SimulatedEnvironment;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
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
                    case "describeStream" -> letters(status);
                    case "awaitActive" -> awaited.add(arguments[0]);
                    default -> throw new UnsupportedOperationException(method.getName());
                });

        guard(cluster).protect("orders", "letters");

        assertThat(awaited).isEqualTo(status == StreamStatus.UPDATING ? List.of("letters") : List.of());
    }

    @Test
    void aWorkerThatMayNotDescribeTheSourceParksNoEncryptedRecordInPlainText() {
        Map<Object, Optional<String>> described = new HashMap<>();
        Object cluster = Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {EncryptionClient.class, AdminClient.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "keyId" ->
                        Optional.ofNullable(described.get(arguments[0]))
                                .orElseThrow(() -> new MillraceException(ErrorCode.ACCESS_DENIED, "denied"));
                    case "describeStream" -> letters(StreamStatus.ACTIVE);
                    default -> throw new UnsupportedOperationException(method.getName());
                });
        DeadLetterEncryption guard = guard(cluster);
        guard.protect("orders", "letters");

        guard.noteEncrypted("orders");

        assertThatThrownBy(() -> guard.protect("orders", "letters")).hasMessageContaining("stream encrypt letters");
        described.put("letters", Optional.empty());
        assertThatThrownBy(() -> guard.protect("orders", "letters")).hasMessageContaining("stream encrypt letters");
        described.put("letters", Optional.of("key"));
        guard.protect("orders", "letters");
    }

    private static StreamDescription letters(StreamStatus status) {
        return new StreamDescription(
                "letters", 1, status, Duration.ofDays(1), Instant.EPOCH, 1, 0, 1, StreamMode.ON_DEMAND);
    }

    private static DeadLetterEncryption guard(Object cluster) {
        return new DeadLetterEncryption(
                (EncryptionClient) cluster, (AdminClient) cluster, new SimulatedEnvironment(1).time(), () -> {});
    }
}
