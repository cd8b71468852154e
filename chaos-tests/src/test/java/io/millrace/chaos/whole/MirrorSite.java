package io.millrace.chaos.whole;

import io.millrace.chaos.accounting.Guarantee;
import io.millrace.client.MillraceClient;
import io.millrace.client.ReaderOptions;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;

/** A second cluster of one server, and the command that copies all streams to it. For one thread. */
final class MirrorSite implements AutoCloseable {
    private final Journal journal;
    private final Waits waits;
    private final Server server;
    private final MillraceClient client;
    private Optional<Program> copier = Optional.empty();

    MirrorSite(Services services, Journal journal, Waits waits) throws IOException {
        this.journal = journal;
        this.waits = waits;
        server = new Server("mirror", 1, services.directory());
        Map<String, String> settings = services.commonSettings();
        settings.putAll(Map.of("cluster.replication-factor", "1", "roles", "[controller, node]"));
        settings.put("data.shared-disk", "true");
        server.configure(settings);
        client =
                MillraceClient.builder().endpoint(server.endpoint()).plaintext().build();
        server.launch();
    }

    void copyFrom(Cluster source) {
        server.awaitReady(waits);
        copier = Optional.of(Jvm.millrace(
                server.config().resolveSibling("copier.log"),
                "mirror",
                "run",
                "dr",
                "--streams",
                String.join("|", Streams.MOVED),
                "--from",
                source.endpoints(),
                "--endpoint",
                server.endpoint()));
    }

    void readCopies(Readers readers) {
        for (String stream : Streams.ALL) {
            waits.accepted(stream + " has a copy", () -> client.admin().awaitActive(stream, Await.LIMIT));
            Tap tap = journal.tap("mirror", stream, Guarantee.COMPLETE, Guarantee.UNIQUE, Guarantee.ORDERED);
            readers.follow(client, stream, ReaderOptions.subscribed(), tap.reportedBy(this::problem));
        }
    }

    /** A mirror cannot follow a restored source. It must say so, and start over once its copies are deleted. */
    void startOver() {
        // The status names only the first of the stalled streams.
        for (String stream : new TreeSet<>(Streams.ALL)) {
            waits.until(
                    "the mirror reports the restore of " + stream,
                    () -> problem().matches(".*at stream " + stream + ".*restored.*"));
            Instant before = client.admin().describeStream(stream).created();
            client.admin().deleteStream(stream);
            waits.until(
                    stream + " has a new copy",
                    () -> !client.admin().describeStream(stream).created().equals(before));
        }
    }

    private String problem() {
        return String.join(" ", client.admin().clusterStatus().problems());
    }

    void sample(Resources resources) throws IOException {
        resources.sample(server);
        resources.sample("copier", copier.orElseThrow().pid());
    }

    @Override
    public void close() {
        copier.ifPresent(Program::kill);
        server.close();
        client.close();
    }
}
