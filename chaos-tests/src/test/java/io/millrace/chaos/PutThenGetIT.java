package io.millrace.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.millrace.client.MillraceClient;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StreamReader;
import io.millrace.common.record.Block;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.record.StoredRecord;
import io.millrace.proto.api.v1.BlockSlice;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.PutRecordResponse;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.api.v1.StreamServiceGrpc.StreamServiceBlockingStub;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.Record;

/**
 * Put, then get at once, at any server and over both doors, while leaders move: the record is there, or the answer says that there is
 * more. Once writing has stopped, every reader is told that it has caught up, and has every record.
 */
class PutThenGetIT {

    private static final int ROUNDS = Integer.getInteger("put-then-get.rounds", 100);
    private static final int MOVES = 3;
    private static final int SHARDS = 6;
    private static final String STREAM = "orders";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Random random = new Random(7);
    /** What was acknowledged, by shard. */
    private final Map<String, Set<String>> acknowledged = new TreeMap<>();

    /** Records of which an attempt was refused or not answered: plain puts may then be stored twice. */
    private final Set<String> repeated = new HashSet<>();

    private int found;
    private int later;

    /** A record that was acknowledged. */
    private record Put(String shardId, String sequenceNumber) {}

    /** What a poll brought: records and their sequence numbers. */
    private record Page(List<String> data, List<String> numbers, long millisBehind, String next) {}

    /** One way into one server. */
    private interface Endpoint extends AutoCloseable {

        Put put(String data);

        /** @param sequenceNumber where to start; empty = the oldest record */
        String iterator(String shardId, String sequenceNumber);

        Page get(String iterator);

        @Override
        void close();
    }

    @Test
    void everyRecordIsThereOrThereIsMore(@TempDir Path directory) throws Exception {
        Steps steps = new Steps();
        try (TestCluster cluster =
                TestCluster.builder(directory).servers(3).failover().unlimited().start()) {
            try (MillraceClient client = MillraceClient.builder()
                    .endpoints(cluster.endpoints())
                    .plaintext()
                    .build()) {
                client.admin().createStream(STREAM, SHARDS);
                client.admin().awaitActive(STREAM, Duration.ofSeconds(60));
                List<Endpoint> frontEnds = frontEnds(cluster);
                putAndGet(cluster, frontEnds);
                steps.done(found + " records were there at once, " + later + " answers said that there is more");
                // New connections: an old one may still wait before it tries a restarted server again.
                frontEnds.forEach(Endpoint::close);
                frontEnds = frontEnds(cluster);
                for (Endpoint frontEnd : frontEnds) {
                    acknowledged.keySet().forEach(shard -> assertCatchesUp(frontEnd, shard));
                }
                steps.done("every server has told over both doors that this is all");
                assertHasAll(client, ReaderOptions.polling().untilTip());
                assertHasAll(client, ReaderOptions.subscribed().untilTip());
                steps.done("readers that end at the tip have all");
                frontEnds.forEach(Endpoint::close);
            }
        }
    }

    private void putAndGet(TestCluster cluster, List<Endpoint> frontEnds) throws Exception {
        AtomicBoolean stop = new AtomicBoolean();
        AtomicInteger moves = new AtomicInteger();
        CompletableFuture<Void> moving = CompletableFuture.runAsync(() -> {
            while (!stop.get()) {
                int server = moves.get() % cluster.endpoints().size();
                cluster.stop(server);
                cluster.restart(server);
                cluster.awaitReady();
                moves.incrementAndGet();
            }
        });
        try {
            for (int i = 0; i < ROUNDS || (moves.get() < MOVES && !moving.isDone()); i++) {
                String data = "record " + i;
                Put put = atAny(frontEnds, frontEnd -> put(frontEnd, data));
                acknowledged
                        .computeIfAbsent(put.shardId(), id -> new HashSet<>())
                        .add(data);
                if (random.nextBoolean()) {
                    assertThereOrMore(
                            data,
                            atAny(
                                    frontEnds,
                                    frontEnd -> frontEnd.get(frontEnd.iterator(put.shardId(), put.sequenceNumber()))));
                } else {
                    Page page = atAny(frontEnds, frontEnd -> frontEnd.get(frontEnd.iterator(put.shardId(), "")));
                    assertThereOrMore(data, page);
                    assertThat(page.millisBehind() > 0 || page.data().containsAll(acknowledged.get(put.shardId())))
                            .as("caught up with everything, after " + data)
                            .isTrue();
                }
            }
        } finally {
            stop.set(true);
            moving.get(2, TimeUnit.MINUTES);
        }
    }

    private Put put(Endpoint frontEnd, String data) {
        try {
            return frontEnd.put(data);
        } catch (StatusRuntimeException | SdkException refusedOrUnknown) {
            repeated.add(data);
            throw refusedOrUnknown;
        }
    }

    private void assertThereOrMore(String data, Page page) {
        if (page.data().contains(data)) {
            found++;
        } else {
            later++;
            assertThat(page.millisBehind())
                    .as("an answer without " + data + ", which was acknowledged before")
                    .isPositive();
        }
    }

    /** A server that is stopping refuses, and does not answer while it is gone. */
    private <T> T atAny(List<Endpoint> frontEnds, Function<Endpoint, T> call) {
        List<T> answer = new ArrayList<>(1);
        Await.until("a server answers", () -> {
            try {
                answer.add(call.apply(frontEnds.get(random.nextInt(frontEnds.size()))));
            } catch (StatusRuntimeException | SdkException refused) {
                return false;
            }
            return true;
        });
        return answer.get(0);
    }

    private void assertCatchesUp(Endpoint frontEnd, String shard) {
        List<String> read = new ArrayList<>();
        List<String> numbers = new ArrayList<>();
        String[] next = {frontEnd.iterator(shard, "")};
        Await.until("caught up with " + shard, () -> {
            Page page = frontEnd.get(next[0]);
            read.addAll(page.data());
            numbers.addAll(page.numbers());
            next[0] = page.next();
            return page.millisBehind() == 0;
        });
        assertThat(numbers).as("places in the shard").doesNotHaveDuplicates().isSorted();
        assertThat(read).containsAll(acknowledged.get(shard));
        read.removeAll(repeated);
        assertThat(read).as("records that were put once").doesNotHaveDuplicates();
    }

    private void assertHasAll(MillraceClient client, ReaderOptions options) {
        Set<String> read = new HashSet<>();
        try (StreamReader reader = client.reader(STREAM, options)) {
            reader.forEach(record -> read.add(new String(record.data(), UTF_8)));
        }
        acknowledged.values().forEach(shard -> assertThat(read).containsAll(shard));
    }

    private static List<Endpoint> frontEnds(TestCluster cluster) {
        List<Endpoint> frontEnds = new ArrayList<>();
        for (int i = 0; i < cluster.endpoints().size(); i++) {
            frontEnds.add(new NativeEndpoint(cluster.endpoints().get(i)));
            frontEnds.add(new KinesisEndpoint(cluster.config(i).gateway().port()));
        }
        return frontEnds;
    }

    private static final class NativeEndpoint implements Endpoint {

        private final ServerProbe probe;

        NativeEndpoint(String endpoint) {
            probe = new ServerProbe(endpoint, "");
        }

        private StreamServiceBlockingStub calls() {
            return probe.stub().withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }

        @Override
        public Put put(String data) {
            PutRecordResponse stored = calls().putRecord(PutRecordRequest.newBuilder()
                    .setStreamName(STREAM)
                    .setPartitionKey(data)
                    .setData(ByteString.copyFromUtf8(data))
                    .build());
            return new Put(stored.getShardId(), stored.getSequenceNumber());
        }

        @Override
        public String iterator(String shardId, String sequenceNumber) {
            StartingPosition.Builder start = StartingPosition.newBuilder().setSequenceNumber(sequenceNumber);
            return calls().getShardIterator(GetShardIteratorRequest.newBuilder()
                            .setStreamName(STREAM)
                            .setShardId(shardId)
                            .setStart(start.setType(
                                    sequenceNumber.isEmpty() ? StartType.TRIM_HORIZON : StartType.AT_SEQUENCE_NUMBER))
                            .build())
                    .getShardIterator();
        }

        @Override
        public Page get(String iterator) {
            GetRecordsResponse page = calls().getRecords(GetRecordsRequest.newBuilder()
                    .setShardIterator(iterator)
                    .build());
            List<String> data = new ArrayList<>();
            List<String> numbers = new ArrayList<>();
            for (BlockSlice slice : page.getBlocksList()) {
                for (StoredRecord record : Block.read(slice.getBlock().toByteArray())) {
                    if (record.index() >= slice.getSkip() && record.index() < slice.getSkip() + slice.getTake()) {
                        data.add(new String(record.dataBytes(), UTF_8));
                        numbers.add(new SequenceNumber(
                                        page.getShard().getEpochSeconds(),
                                        page.getShard().getNumber(),
                                        slice.getBaseOffset() + record.index())
                                .toString());
                    }
                }
            }
            return new Page(data, numbers, page.getMillisBehindLatest(), page.getNextShardIterator());
        }

        @Override
        public void close() {
            probe.close();
        }
    }

    private static final class KinesisEndpoint implements Endpoint {

        private final KinesisClient kinesis;

        KinesisEndpoint(int port) {
            kinesis = KinesisClient.builder()
                    .endpointOverride(URI.create("http://127.0.0.1:" + port))
                    .region(Region.US_EAST_1)
                    .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("any", "any")))
                    .httpClientBuilder(UrlConnectionHttpClient.builder().socketTimeout(TIMEOUT))
                    .overrideConfiguration(settings -> settings.retryStrategy(AwsRetryStrategy.doNotRetry()))
                    .build();
        }

        @Override
        public Put put(String data) {
            var stored = kinesis.putRecord(
                    r -> r.streamName(STREAM).partitionKey(data).data(SdkBytes.fromUtf8String(data)));
            return new Put(stored.shardId(), stored.sequenceNumber());
        }

        @Override
        public String iterator(String shardId, String sequenceNumber) {
            return kinesis.getShardIterator(r -> r.streamName(STREAM)
                            .shardId(shardId)
                            .shardIteratorType(sequenceNumber.isEmpty() ? "TRIM_HORIZON" : "AT_SEQUENCE_NUMBER")
                            .startingSequenceNumber(sequenceNumber.isEmpty() ? null : sequenceNumber))
                    .shardIterator();
        }

        @Override
        public Page get(String iterator) {
            var page = kinesis.getRecords(r -> r.shardIterator(iterator));
            List<String> data = page.records().stream()
                    .map(record -> record.data().asUtf8String())
                    .toList();
            List<String> numbers =
                    page.records().stream().map(Record::sequenceNumber).toList();
            return new Page(data, numbers, page.millisBehindLatest(), page.nextShardIterator());
        }

        @Override
        public void close() {
            kinesis.close();
        }
    }
}
