package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.crypto.KeyProvider;
import io.millrace.client.metrics.ClientMetrics;
import io.millrace.client.tracing.ClientTracing;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The comparison with the released API lets interfaces gain methods, because the SDK itself implements most of them. */
class ImplementedInterfacesTest {

    @Test
    void theInterfacesThatApplicationsImplementGainNoAbstractMethods() {
        assertThat(Stream.of(
                        RecordProcessor.class,
                        ShardProcessor.class,
                        ClientMetrics.Counter.class,
                        ClientMetrics.Distribution.class,
                        ClientMetrics.Registration.class))
                .allSatisfy(type -> assertThat(abstractMethods(type)).hasSize(1));
        assertThat(abstractMethods(ClientMetrics.class)).containsExactlyInAnyOrder("counter", "distribution", "gauge");
        assertThat(abstractMethods(ClientTracing.class)).isEmpty();
        assertThat(abstractMethods(KeyProvider.class)).containsExactlyInAnyOrder("current", "find");
    }

    private static Stream<String> abstractMethods(Class<?> type) {
        return Stream.of(type.getMethods())
                .filter(method -> Modifier.isAbstract(method.getModifiers()))
                .map(Method::getName);
    }
}
