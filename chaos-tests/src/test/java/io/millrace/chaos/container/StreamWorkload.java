package io.millrace.chaos.container;

import io.grpc.StatusRuntimeException;
import io.millrace.chaos.ReadBack;
import io.millrace.chaos.history.Item;
import io.millrace.chaos.history.Op;
import io.millrace.client.MillraceClient;
import io.millrace.client.ShardDescription;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.KafkaClients;
import io.millrace.testkit.cluster.Past;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * Writers fill a stream, followers read it, and at the end every server's own replica is read. What kinds of them is up to
 * the workload.
 */
abstract class StreamWorkload implements Workload {

    static final int SHARDS = 4;

    private static final Duration REQUEST = Duration.ofSeconds(3);
    private static final Duration ACTIVE = Duration.ofSeconds(60);
    private static final Duration PROGRESS = Duration.ofMinutes(3);
    private static final int FIRST_RECORDS = 200;
    private static final int PROGRESS_RECORDS = 1000 / Writers.SLOWDOWN;

    private final String label;
    private final HistoryCluster cluster;
    private final Recorder recorder;
    private final MillraceClient client;
    private final Writers writers;
    private List<StreamFollower> followers = List.of();

    StreamWorkload(String label, HistoryCluster cluster, Recorder recorder, int threads, long pauseMillis) {
        this.label = label;
        this.cluster = cluster;
        this.recorder = recorder;
        client = MillraceClient.builder()
                .endpoints(cluster.endpoints())
                .requestTimeout(REQUEST)
                .plaintext()
                .build();
        writers = new Writers(threads, pauseMillis, recorder, this::put);
    }

    /** Puts one record. */
    abstract void put(Writers.Attempt attempt);

    /** Readers of the stream, which exists. */
    abstract List<StreamFollower> followers();

    /** Creates the stream with a past. A workload whose readers follow closed shards gives it some. */
    void create(Past past) {
        past.topic(stream(), SHARDS);
    }

    /** After the stream was made and before anything is written. */
    void prepared() {}

    @Override
    public final String label() {
        return label;
    }

    /** Returns the values that are stored for certain. */
    final Set<String> acknowledged() {
        return Set.copyOf(writers.acknowledged());
    }

    /** Waits until more records have been acknowledged. */
    final void awaitWrites() {
        int wanted = writers.acknowledged().size() + PROGRESS_RECORDS;
        Await.until(
                "writers of " + label + " make progress",
                PROGRESS,
                HistoryCluster.POLL,
                () -> writers.acknowledged().size() >= wanted,
                () -> "");
    }

    /** Waits until more records have been acknowledged, and until every reader has them. */
    final void awaitProgress() {
        awaitWrites();
        Set<String> written = acknowledged();
        Await.until(
                "readers of " + label + " make progress",
                PROGRESS,
                HistoryCluster.POLL,
                () -> followers.stream().allMatch(follower -> follower.hasSeen(written)),
                () -> "behind: "
                        + followers.stream()
                                .filter(follower -> !follower.hasSeen(written))
                                .map(StreamFollower::name)
                                .toList());
    }

    final Writers writers() {
        return writers;
    }

    final MillraceClient client() {
        return client;
    }

    final Recorder recorder() {
        return recorder;
    }

    final String stream() {
        return label;
    }

    /** Ids of the shards that the stream has now. */
    final List<String> shards() {
        return client.admin().listShards(stream()).stream()
                .map(ShardDescription::shardId)
                .toList();
    }

    @Override
    public void create() {
        if (!cluster.isAged()) {
            client.admin().createStream(stream(), SHARDS);
            client.admin().awaitActive(stream(), ACTIVE);
            return;
        }
        try (Past past =
                new Past(client, new KafkaClients(cluster.nodes().get(0).kafkaAddress()))) {
            create(past);
        }
    }

    @Override
    public void prepare() {
        prepared();
        followers = followers();
    }

    @Override
    public void start() {
        followers.forEach(StreamFollower::start);
        writers.start();
    }

    @Override
    public void awaitFirstWrites() {
        Await.until(
                "writers of " + label + " have stored records",
                PROGRESS,
                HistoryCluster.POLL,
                () -> writers.acknowledged().size() >= FIRST_RECORDS,
                () -> "");
    }

    @Override
    public void stopWriting() {
        writers.stop();
    }

    @Override
    public void finish(Duration timeout) {
        try {
            Await.until(
                    "readers of " + label + " have got everything",
                    timeout,
                    HistoryCluster.POLL,
                    () -> followers.stream().allMatch(follower -> follower.hasSeen(writers.acknowledged())),
                    () -> "");
        } catch (AssertionError notAll) {
            // The checker says what is missing.
            System.out.println(notAll.getMessage());
        }
        followers.forEach(StreamFollower::stop);
        // Asked of all servers, for half a minute: controllers may be choosing a leader, which keeps nobody from
        // reading records.
        List<String> shards = shards();
        cluster.nodes().forEach(server -> readBackIfItAnswers(server, shards));
    }

    /** A server that does not answer now is already a finding of its own: the cluster has not settled. */
    private void readBackIfItAnswers(HistoryCluster.Node server, List<String> shards) {
        try {
            readBack(server, shards);
        } catch (StatusRuntimeException e) {
            recorder.failedRead(Op.FINAL + server.id(), recorder.now(), "", Outcomes.describe(e));
        }
    }

    private void readBack(HistoryCluster.Node server, List<String> shards) {
        for (String shard : shards) {
            long from = recorder.now();
            List<Item> items = server.probe().readOwnReplica(stream(), shard).stream()
                    .map(StreamWorkload::item)
                    .toList();
            recorder.read(Op.FINAL + server.id(), from, shard, items);
        }
    }

    private static Item item(ReadBack record) {
        return new Item(record.sequenceNumber(), record.partitionKey(), Payloads.value(record.data()));
    }

    @Override
    public void close() {
        writers.stop();
        followers.forEach(follower -> follower.threads().stop());
        client.close();
    }
}
