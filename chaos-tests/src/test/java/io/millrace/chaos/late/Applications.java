package io.millrace.chaos.late;

import io.millrace.chaos.container.ClientThreads;
import io.millrace.chaos.container.KinesisWorkload;
import io.millrace.chaos.container.ProcessCluster;
import io.millrace.chaos.late.Application.Mode;
import io.millrace.client.DetouredClients;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import software.amazon.awssdk.services.kinesis.KinesisClient;

/** The applications of the history, which write through the relays until this is closed. For one thread. */
final class Applications implements AutoCloseable {

    static final String JAVA_CURRENT = "java-current";
    static final String LIBRDKAFKA_OLDER = "librdkafka-older";

    /** The names of the applications with transactions, which are also their transactional IDs. */
    static final List<String> TRANSACTIONAL = List.of(JAVA_CURRENT, KafkaWire.OLDER_CLIENT, LIBRDKAFKA_OLDER);

    private static final Duration PROGRESS = Duration.ofMinutes(2);

    private final Relays relays;
    private final Journal journal;
    private final SplittableRandom random;
    private final List<Application> all = new ArrayList<>();
    private final List<LibrdkafkaProcess> processes = new ArrayList<>();
    private final List<KinesisClient> gateways;
    private final ClientThreads threads = new ClientThreads();

    Applications(ProcessCluster cluster, Relays relays, Journal journal, SplittableRandom random) {
        this.relays = relays;
        this.journal = journal;
        this.random = random;
        gateways = relays.gateways().stream().map(KinesisWorkload::client).toList();
        for (String name : List.of("librdkafka-1", "librdkafka-2", LIBRDKAFKA_OLDER)) {
            Path log = cluster.directory().resolve(name + ".txt");
            LibrdkafkaProcess process = new LibrdkafkaProcess(log);
            processes.add(process);
            addKafka(name, process::start);
        }
        for (String name : List.of("java", JAVA_CURRENT, KafkaWire.OLDER_CLIENT)) {
            addKafka(name, JavaKafkaClient::new);
        }
        add("kinesis", Mode.AT_LEAST_ONCE, Streams.ALL, () -> new KinesisCalls(gateways, journal));
        add(
                "sdk",
                Mode.IDEMPOTENT,
                Streams.ALL,
                () -> new SdkClient(DetouredClients.client(cluster.endpoints(), relays::detour)));
    }

    /** Both Kafka clients know these settings by the same names. */
    private void addKafka(String name, Function<Map<String, Object>, Client> clients) {
        Map<String, Object> settings = new HashMap<>(Map.of(
                "bootstrap.servers", relays.bootstrap(),
                "client.id", name,
                "enable.idempotence", true,
                "linger.ms", 0,
                "request.timeout.ms", 5000,
                "delivery.timeout.ms", 12_000,
                "reconnect.backoff.ms", 20,
                "reconnect.backoff.max.ms", 200));
        boolean transactional = TRANSACTIONAL.contains(name);
        if (transactional) {
            settings.putAll(Map.of("transactional.id", name, "transaction.timeout.ms", 20_000));
        }
        add(name, transactional ? Mode.TRANSACTIONAL : Mode.IDEMPOTENT, Streams.TOPICS, () -> clients.apply(settings));
    }

    private void add(String name, Mode mode, List<String> streams, Supplier<Client> clients) {
        all.add(new Application(name, mode, streams, clients, journal, random.split()));
    }

    void start() {
        for (Application application : all) {
            threads.start(application.name(), () -> {
                try {
                    application.run(threads);
                } catch (RuntimeException e) {
                    BackgroundFailures.report(application.name() + " has failed", e);
                }
            });
        }
    }

    List<Application> all() {
        return List.copyOf(all);
    }

    /** Waits until each application has been told of another success. */
    void awaitProgress() {
        Map<String, Integer> before =
                all.stream().map(Application::successes).collect(Collectors.toMap(event -> event, journal::countOf));
        Supplier<List<String>> behind = () -> before.keySet().stream()
                .filter(event -> journal.countOf(event) == before.get(event))
                .toList();
        Await.until(
                "all applications make progress",
                PROGRESS,
                () -> behind.get().isEmpty(),
                () -> "but not " + behind.get());
    }

    @Override
    public void close() {
        threads.stop();
        processes.forEach(LibrdkafkaProcess::close);
        gateways.forEach(KinesisClient::close);
    }
}
