package org.apache.kafka.common.test;

import io.millrace.suite.LentCluster;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import kafka.server.BrokerServer;
import kafka.server.ControllerServer;
import kafka.server.KafkaApis;
import org.apache.kafka.metadata.BrokerState;
import org.mockito.Mockito;
import org.mockito.invocation.InvocationOnMock;

/** Precedes Kafka's class of this name on the class path, so that the tests of Connect and the tools get a Millrace cluster. */
public class KafkaClusterTestKit implements AutoCloseable {

    private final Map<String, Object> configs = new HashMap<>();
    private final MockFaultHandler faults = new MockFaultHandler("unused");
    private final Map<Integer, BrokerServer> brokers = new HashMap<>();
    private LentCluster cluster;

    public static class Builder {
        private final KafkaClusterTestKit kit = new KafkaClusterTestKit();

        /** One server stands in for all brokers. Millrace numbers brokers from 1. */
        public Builder(TestKitNodes nodes) {
            nodes.brokerNodes().keySet().forEach(id -> kit.brokers.put(id + 1, Mockito.mock(BrokerServer.class, KafkaClusterTestKit::answer)));
        }

        public Builder setConfigProp(String name, Object value) {
            kit.configs.put(name, value);
            return this;
        }

        public KafkaClusterTestKit build() {
            return kit;
        }
    }

    /** Answers what the test framework asks of every broker. A test that reaches further into one fails. */
    private static Object answer(InvocationOnMock call) {
        return switch (call.getMethod().getName()) {
            case "brokerState" -> BrokerState.RUNNING;
            case "dataPlaneRequestProcessor" -> Mockito.mock(KafkaApis.class, KafkaClusterTestKit::answer);
            case "isConsumerGroupProtocolEnabled" -> true;
            // This keeps the framework from waiting for the broker's metadata cache.
            case "isShutdown" -> true;
            default -> throw new UnsupportedOperationException("The test calls the broker's method " + call.getMethod().getName());
        };
    }

    public void format() {}

    public void startup() throws IOException {
        cluster = LentCluster.borrow(configs);
    }

    public void waitForReadyBrokers() {}

    public String bootstrapServers() {
        return cluster.bootstrap();
    }

    public Map<Integer, BrokerServer> brokers() {
        return brokers;
    }

    public Map<Integer, ControllerServer> controllers() {
        return Map.of();
    }

    public MockFaultHandler fatalFaultHandler() {
        return faults;
    }

    public MockFaultHandler nonFatalFaultHandler() {
        return faults;
    }

    @Override
    public void close() throws IOException {
        if (cluster != null) {
            cluster.close();
        }
    }
}
