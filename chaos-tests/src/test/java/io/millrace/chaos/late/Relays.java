package io.millrace.chaos.late;

import io.millrace.chaos.container.ProcessServer;
import io.millrace.testkit.TestPorts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/** A {@link Relay} for each protocol of each server. The servers' usual ports stay undisturbed. */
final class Relays implements AutoCloseable {

    static final String KAFKA = "Kafka";
    static final String SDK = "SDK";

    private final Journal journal;
    private final SplittableRandom random;
    private final List<Relay> all = new ArrayList<>();
    private final List<String> brokers = new ArrayList<>();
    private final List<String> gateways = new ArrayList<>();
    private final Map<Integer, String> detours = new HashMap<>();

    /** Gives servers that have not started a second Kafka port, which advertises its relay. */
    Relays(List<ProcessServer> servers, Journal journal, SplittableRandom random) {
        this.journal = journal;
        this.random = random;
        for (ProcessServer server : servers) {
            int kafkaPort = TestPorts.next();
            String broker = open(KAFKA, kafkaPort, () -> new KafkaWire(journal));
            server.configure("MILLRACE_KAFKA_EXTERNAL_PORT=" + kafkaPort, "MILLRACE_KAFKA_EXTERNAL_ADDRESS=" + broker);
            brokers.add(broker);
            gateways.add("http://" + open(KinesisCalls.PROTOCOL, port(server.kinesisUrl()), () -> new Wire() {}));
            detours.put(port(server.endpoint()), open(SDK, port(server.endpoint()), () -> new Wire() {}));
        }
    }

    private String open(String protocol, int port, Supplier<Wire> wires) {
        Relay relay = new Relay(protocol, port, wires, journal, random.split());
        all.add(relay);
        return relay.address();
    }

    private static int port(String address) {
        return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
    }

    String bootstrap() {
        return String.join(",", brokers);
    }

    List<String> gateways() {
        return gateways;
    }

    /** Returns the address of the relay to a gRPC endpoint. */
    String detour(String endpoint) {
        return detours.get(port(endpoint));
    }

    @Override
    public void close() {
        all.forEach(Relay::close);
    }
}
