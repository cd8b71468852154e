package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.millrace.client.MillraceClient;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestStreams;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server that does not belong to a cluster stops and says why, and no other server does. */
class StrangersIT {

    private static final String STREAM = "orders";

    private final SystemEnvironment environment = new SystemEnvironment();

    @TempDir
    Path directory;

    private LooseServer n1;
    private LooseServer n2;
    private LooseServer n3;
    private List<LooseServer> all;

    @BeforeEach
    void prepare() {
        n1 = new LooseServer(1, directory, environment);
        n2 = new LooseServer(2, directory, environment);
        n3 = new LooseServer(3, directory, environment);
        all = List.of(n1, n2, n3);
        all.forEach(server -> server.controllers(all));
    }

    @AfterEach
    void stop() {
        try (environment) {
            assertAll(n3::close, n2::close, n1::close);
        }
    }

    @Test
    void oldDisksDoNotStopARecoveredCluster() throws IOException {
        start(n1, n2, n3);
        String lost = createStream(n1);
        n3.close();
        put(n1, "before");
        n2.close();
        n1.close();
        String backup = directory.resolve("backup").toString();
        n1.run("backup", "--from-data-dir", n1.dataDir().toString(), "--to", backup);
        for (LooseServer server : all) {
            // A cluster that has run for long has higher terms than a restored one.
            for (Path meta : SmallCluster.files(server.dataDir(), "raft/log/.*/raft-meta")) {
                Files.writeString(meta, "term=100\nvotedFor=\n");
            }
            server.disk("restored").run("restore", "--from", backup);
        }
        start(n1, n2, n3);
        put(n1, "after");

        n3.close();
        Map<Path, String> oldDisk = Recoveries.hashes(n3.disk("first").dataDir());
        n3.launch();
        assertThat(n3.awaitFatal()).contains("belongs to cluster " + lost, "keep it");
        put(n1, "beside one old disk");

        n3.disk("restored again").run("restore", "--from", backup);
        n3.launch();
        assertThat(n3.awaitFatal()).contains("has already run in the restored cluster");
        n3.disk("first");

        n2.close();
        List.of(n2.disk("first"), n3).parallelStream().forEach(LooseServer::launch);
        assertThat(n2.awaitFatal()).contains("belongs to cluster " + lost);
        assertThat(n3.awaitFatal()).contains("belongs to cluster " + lost);

        // One against one, neither can tell who the stranger is, until the third server decides it.
        n1.close();
        n2.launch();
        n1.launch();
        n1.awaitDoubt();
        n2.awaitDoubt();
        start(n3.disk("restored"));
        assertThat(n2.awaitFatal()).contains("belongs to cluster " + lost);

        start(n2.disk("empty"));
        assertThat(read(n2)).containsExactly("before", "after", "beside one old disk");
        assertThat(Recoveries.hashes(n3.disk("first").dataDir())).isEqualTo(oldDisk);
    }

    @Test
    void aServerThatOnceRanAloneCapturesNoNewServer() {
        start(n1.controllers(List.of(n1)), n2.controllers(List.of(n2)));
        String id = createStream(n1);
        put(n1, "before");
        n1.close();
        n2.close();

        start(n2.controllers(all));
        n3.launch();
        Path label = n3.dataDir().resolve("millrace.properties");
        Await.until(
                "the new server has met the stranger",
                () -> Files.exists(label) || n3.state().contains("{n2="));
        assertThat(label).doesNotExist();
        n1.controllers(all).launch();
        assertThat(n2.awaitFatal()).contains("other controllers belong to {n1=" + id, "once ran alone");

        start(n2.disk("empty"));
        n3.awaitReady();
        assertThat(label).content().contains(id);
        assertThat(read(n3)).containsExactly("before");
    }

    @Test
    void aSecondNodeWithOneIdStops() {
        all.forEach(server -> server.controllers(List.of(n1)));
        start(n1.set("roles", "controller"), n2.set("roles", "node"));
        String id = createStream(n2);
        Path label = n1.dataDir().resolve("millrace.properties");

        n3.set("roles", "node").set("node.id", "n2").set("node.zone", "zone-2").launch();
        assertThat(n3.awaitFatal()).contains("node.id 'n2' is in use by the running server at " + n2.endpoint());
        put(n2, "undisturbed");

        Await.until("the controller has labeled its directory", () -> Files.exists(label));
        assertThat(label).content().contains(id);

        n2.close();
        start(n3.set("data.dir", n2.dataDir().toString()));
        assertThat(read(n3)).containsExactly("undisturbed");
    }

    @Test
    void aNodeAtAnotherAddressIsNoStranger() {
        all.forEach(server -> server.controllers(List.of(n1)).set("cluster.replication-factor", "3"));
        start(n1, n2.set("roles", "node"), n3.set("roles", "node"));
        createStream(n1);
        put(n1, "before");

        n3.close();
        n3 = new LooseServer(3, directory, environment).controllers(List.of(n1));
        start(n3.set("roles", "node").set("cluster.replication-factor", "3"));
        n2.close();

        put(n1, "with its copy");
        assertThat(read(n3)).containsExactly("before", "with its copy");
    }

    private static void start(LooseServer... servers) {
        Stream.of(servers).forEach(LooseServer::launch);
        Stream.of(servers).forEach(LooseServer::awaitReady);
    }

    /** Returns the cluster's ID. */
    private static String createStream(LooseServer server) {
        try (MillraceClient client = server.client()) {
            new TestStreams(client).create(STREAM);
            return client.admin().clusterStatus().clusterId();
        }
    }

    private static void put(LooseServer server, String text) {
        try (MillraceClient client = server.client()) {
            new TestStreams(client).put(STREAM, "key", text);
        }
    }

    private static List<String> read(LooseServer server) {
        try (MillraceClient client = server.client()) {
            return new TestStreams(client).texts(STREAM);
        }
    }
}
