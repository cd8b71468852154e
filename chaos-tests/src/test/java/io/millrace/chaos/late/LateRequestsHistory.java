package io.millrace.chaos.late;

import io.millrace.chaos.answers.AnswerChecker;
import io.millrace.chaos.answers.Reading;
import io.millrace.chaos.answers.Told;
import io.millrace.chaos.check.Finding;
import io.millrace.chaos.container.ProcessCluster;
import io.millrace.chaos.late.Streams.Incarnation;
import io.millrace.client.MillraceClient;
import io.millrace.testkit.cluster.KafkaClients;
import io.millrace.testkit.cluster.Past;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;

/** The course of the history: a past, rounds of faults while the applications write, and the check. For one thread. */
final class LateRequestsHistory {

    /** The rounds continue until every fault has happened, but at most for so many more. */
    private static final int MAX_EXTRA_ROUNDS = 30;

    private final ProcessCluster cluster;
    private final SplittableRandom random;
    private final KafkaClients kafka;
    private final Journal journal = new Journal();
    private final Streams streams = new Streams(journal);
    private final List<Reading> read = new ArrayList<>();
    private final List<Finding> findings = new ArrayList<>();

    private LateRequestsHistory(ProcessCluster cluster, long seed) {
        this.cluster = cluster;
        random = new SplittableRandom(seed);
        kafka = new KafkaClients(cluster.nodes().get(0).kafkaAddress());
    }

    /** Plays rounds for at least the given time, and returns the findings. */
    static List<Finding> run(long seed, Duration duration)
            throws IOException, InterruptedException, ExecutionException {
        try (ProcessCluster cluster = new ProcessCluster("late-requests-" + seed)) {
            LateRequestsHistory history = new LateRequestsHistory(cluster, seed);
            try {
                history.write(duration);
                history.journal.note("The applications have ended.");
                history.check();
            } finally {
                history.summarize();
            }
            return history.findings;
        }
    }

    private void write(Duration duration) {
        try (Relays relays = new Relays(cluster.nodes(), journal, random.split())) {
            startAged();
            try (Applications applications = new Applications(cluster, relays, journal, random.split())) {
                Faults faults = new Faults(cluster, streams, journal, random.split());
                Map<String, Integer> wanted = wantedEvents(applications);
                applications.start();
                long end = journal.now() + duration.toNanos();
                while (journal.now() < end) {
                    faults.playRound();
                }
                for (int i = 0; i < MAX_EXTRA_ROUNDS && !missing(wanted).isEmpty(); i++) {
                    journal.note("These events are still too rare: " + missing(wanted));
                    faults.playRound();
                }
                missing(wanted).forEach(event -> findings.add(new Finding("uncovered", event)));
                cluster.throttle(0);
                applications.awaitProgress();
            }
        }
    }

    private void startAged() {
        cluster.nodes()
                .forEach(server -> server.configure(
                        "MILLRACE_CLUSTER_GROUPS_PER_THREE_NODES=3", "MILLRACE_KAFKA_AUTO_CREATE_TOPICS=false"));
        cluster.start(cluster.nodes(), ProcessCluster.THIS_VERSION);
        journal.note("The servers have started.");
        try (MillraceClient client = connect();
                Past past = new Past(client, kafka)) {
            Streams.create(client, past);
        }
        journal.note("The streams have their past.");
        cluster.restore();
        journal.note("The cluster is restored.");
    }

    /** Returns how often each event must happen, so that a history without findings means something. */
    private static Map<String, Integer> wantedEvents(Applications applications) {
        Map<String, Integer> wanted = new HashMap<>();
        for (Mishap mishap : Mishap.values()) {
            wanted.put(Relay.event(Relays.KAFKA, mishap), 10);
            if (mishap != Mishap.REPEATED) {
                wanted.put(Relay.event(Relays.SDK, mishap), 1);
                wanted.put(Relay.event(KinesisCalls.PROTOCOL, mishap), 1);
            }
        }
        for (Application application : applications.all()) {
            wanted.put(application.starts(), 3);
            wanted.put(application.successes(), 3);
        }
        for (String name : Applications.TRANSACTIONAL) {
            wanted.put(name + " " + Told.ABORTED, 1);
            wanted.put(KafkaWire.decisions(name, !name.equals(Applications.JAVA_CURRENT)), 1);
        }
        wanted.putAll(Map.of(KinesisCalls.THROTTLED, 5, Faults.RENEWAL, 4, Faults.LATE_METADATA, 4));
        return wanted;
    }

    private List<String> missing(Map<String, Integer> wanted) {
        return wanted.keySet().stream()
                .filter(event -> journal.countOf(event) < wanted.get(event))
                .toList();
    }

    private void check() throws InterruptedException, ExecutionException {
        try (MillraceClient client = connect();
                Admin admin = kafka.admin(Map.of())) {
            // This aborts the abandoned transactions, whose timeout readers would have to wait for.
            admin.fenceProducers(Applications.TRANSACTIONAL).all().get();
            List<Incarnation> all = streams.undeleteAll(client);
            List<Reading> throughKafka = new ArrayList<>(Readers.withKafka(
                    kafka,
                    all.stream()
                            .filter(stream -> Streams.TOPICS.contains(stream.name()))
                            .toList()));
            List<Reading> throughSdk = Readers.withSdk(client, all);
            // Kafka's consumers do not keep the order of a key across a reshard.
            throughSdk.stream()
                    .filter(reading -> reading.stream().equals(Streams.RESHARDED))
                    .forEach(throughKafka::add);
            check("Kafka's client", throughKafka);
            check("the SDK", throughSdk);
        }
    }

    private void check(String reader, List<Reading> readings) {
        read.addAll(readings);
        AnswerChecker.check(journal.answers(), readings)
                .forEach(finding ->
                        findings.add(new Finding(finding.kind(), "with " + reader + ", " + finding.detail())));
    }

    private MillraceClient connect() {
        return MillraceClient.builder()
                .endpoints(cluster.endpoints())
                .plaintext()
                .build();
    }

    private void summarize() throws IOException {
        List<String> lines = Stream.concat(
                        journal.counts().entrySet().stream()
                                .map(count -> "%7d %s".formatted(count.getValue(), count.getKey())),
                        findings.stream().map(Finding::toString))
                .toList();
        lines.forEach(System.out::println);
        Files.write(cluster.directory().resolve("summary.txt"), lines);
        Files.write(
                cluster.directory().resolve("history.txt"),
                Stream.of(journal.answers(), read)
                        .flatMap(List::stream)
                        .map(Object::toString)
                        .toList());
    }
}
