package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.delivery.KeyTemplate;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.destination.Backup;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.http.HttpRecipient;
import io.millrace.delivery.destination.search.SearchIndex;
import io.millrace.delivery.destination.search.SearchRecipient;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.function.FunctionCalls;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.delivery.name.ChannelNames;
import io.millrace.delivery.retry.ErrorRetry;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointRequest;
import io.millrace.workers.http.NamedFunction;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A shard with its records, what its group has stored of it, and the store that its objects go to. */
public final class TestShard {

    static final Duration FRESHNESS = Duration.ofSeconds(60);

    final MemorySink store = new MemorySink();
    /** Gets the objects. */
    ObjectStore sink = store;

    final MemoryEndpoint endpoint = new MemoryEndpoint();
    /** Called by deliveries that have an endpoint. */
    EndpointCalls calls = endpoint;

    final MemoryFunction function = new MemoryFunction();
    /** Called by deliveries that have a function. */
    EndpointCalls functions = function;

    /** Of the latest holder. */
    DeliveryMemory budget = new DeliveryMemory(0, Runnable::run);

    final CollectorRegistry registry = new CollectorRegistry();
    final List<ConsumerRecord> records = new ArrayList<>();
    private final DeliveryMetrics.Series series = new DeliveryMetrics(registry).begin("d", "s", () -> 0);

    @Nullable Mark checkpoint;

    @Nullable Prepared prepared;

    /** Every range that was prepared, even if it is over. */
    final List<Prepared> history = new ArrayList<>();

    Overlap overlap = Overlap.NONE;

    final TestSafeguards safeguards = new TestSafeguards();

    /** Shared with other shards, or null if the shard loads alone. */
    @Nullable LoadQueue loads;

    private int epoch;

    /** Records whose payloads are their numbers, from 0; three of them are in one aggregated record. */
    TestShard(int count) {
        for (int i = 0; i < count; i++) {
            records.add(record(i / 3, i % 3, "{\"n\": " + i + "}"));
        }
    }

    static ConsumerRecord record(long offset, int sub, String payload) {
        return new ConsumerRecord(
                "s",
                "shardId-000000000002",
                new SequenceNumber(1_700_000_000, 2, offset),
                sub,
                "key",
                Optional.empty(),
                payload.getBytes(StandardCharsets.UTF_8),
                1_767_225_600_000L + offset);
    }

    static Target target(Compression compression) {
        return new Target(
                "d",
                "d-1",
                "arn:aws:kinesis:us-east-1:000000000000:channel/d-1",
                List.of(),
                new Route(
                        new Output.Plain(RecordFormat.JSON),
                        "archive",
                        new ChannelNames(
                                "d",
                                "d-1",
                                KeyTemplate.parse("data/!{stream-name}/!{channel-name}!{extension}"),
                                KeyTemplate.parse("dead/!{stream-name}/!{channel-name}!{extension}"),
                                compression.extension(),
                                compression.extension()),
                        ObjectStore.Traits.NONE,
                        compression,
                        FRESHNESS,
                        Output.MAX_OBJECT_BYTES,
                        Optional.empty()));
    }

    /** Writes Parquet files with these columns. */
    static Target parquetTarget(String columns) {
        return target(new Output.Parquet(Schema.parse(columns)));
    }

    static Target target(Output output) {
        Target objects = target(Compression.NONE);
        return new Target(
                objects.name(),
                objects.id(),
                objects.arn(),
                objects.steps(),
                new Route(
                        output,
                        objects.route().bucket(),
                        objects.route().names(),
                        objects.route().traits(),
                        objects.route().compression(),
                        objects.route().freshness(),
                        objects.route().size(),
                        objects.route().backup()));
    }

    /** Posts the records, and has the bucket for what the endpoint does not take. */
    static Target endpointTarget(Duration timeout) {
        Target objects = target(Compression.NONE);
        return new Target(
                objects.name(),
                objects.id(),
                objects.arn(),
                objects.steps(),
                new Route(
                        new Output.Remote(
                                new HttpRecipient(Endpoint.of(URI.create("https://hooks.example/records"))), timeout),
                        objects.route().bucket(),
                        objects.route().names(),
                        objects.route().traits(),
                        objects.route().compression(),
                        objects.route().freshness(),
                        5 << 20,
                        Optional.empty()));
    }

    /** Puts the records into an index, and has the bucket for what is not indexed. */
    static Target indexTarget(String cluster, SearchIndex index) {
        Target endpoint = endpointTarget(Duration.ofSeconds(300));
        return new Target(
                endpoint.name(),
                endpoint.id(),
                endpoint.arn(),
                endpoint.steps(),
                new Route(
                        new Output.Remote(
                                SearchRecipient.of(cluster, "elastic", "secret", false, index),
                                Duration.ofSeconds(300)),
                        endpoint.route().bucket(),
                        endpoint.route().names(),
                        endpoint.route().traits(),
                        endpoint.route().compression(),
                        endpoint.route().freshness(),
                        endpoint.route().size(),
                        Optional.of(new Backup(
                                "archive",
                                new ChannelNames(
                                        "d",
                                        "d-1",
                                        KeyTemplate.parse("all/!{stream-name}/!{yyyy}!{extension}"),
                                        KeyTemplate.parse("none/!{stream-name}!{extension}"),
                                        "",
                                        ""),
                                Compression.NONE))));
    }

    List<String> payloads() {
        return records.stream()
                .map(record -> new String(record.data(), StandardCharsets.UTF_8))
                .toList();
    }

    /** What a new holder is given: all behind the checkpoint. */
    List<ConsumerRecord> unread() {
        return records.stream()
                .filter(record -> checkpoint == null || Mark.of(record).compareTo(checkpoint) > 0)
                .toList();
    }

    /** Leaves the prepared range as a version before level 10 would have left it, which staged nothing. */
    void unstage() throws IOException {
        Prepared staged = Objects.requireNonNull(prepared);
        assertThat(staged.plan().staging()).isNotNull();
        JsonMapper json = new JsonMapper();
        prepared = new Prepared(
                staged.end(),
                RangePlan.of(json.writeValueAsBytes(
                        json.<ObjectNode>valueToTree(staged.plan()).without("staging"))));
        store.list("", "", ObjectStore.UNLIMITED).stream()
                .filter(key -> key.contains(Staging.NAME))
                .forEach(store::delete);
    }

    /** Delivers errors again. */
    ErrorRetry retry(Environment environment, Target target, Steps steps) {
        return new ErrorRetry(parts(environment, target.once(), steps, 64 << 20), Optional.empty(), 0);
    }

    /** A new holder; the one before has lost the shard. */
    ShardDelivery hold(Environment environment, Target target, Steps steps, long memory) {
        return new ShardDelivery(
                "s/2",
                parts(new OwnRandom(environment, ++epoch), target, steps, memory),
                steps.around(new Held(epoch)),
                Optional.ofNullable(prepared),
                RangePlan::finished);
    }

    /** Gives each holder other random numbers, as on real servers. */
    private record OwnRandom(Environment shared, int holder) implements Environment {
        @Override
        public TimeSource time() {
            return shared.time();
        }

        @Override
        public Timers timers() {
            return shared.timers();
        }

        @Override
        public RandomSource random(String component) {
            return shared.random(component + holder);
        }
    }

    DeliveryParts parts(Environment environment, Target target, Steps steps, long memory) {
        budget = new DeliveryMemory(memory, task -> environment.timers().after(Duration.ZERO, task));
        return new DeliveryParts(
                target,
                bucket -> steps.around(sink),
                steps.around(calls),
                new FunctionCalls(List.of(NamedFunction.parse("clean=https://functions.example/")), functions),
                budget,
                environment,
                Runnable::run,
                series,
                overlap,
                loads != null ? loads : new LoadQueue(Runnable::run, environment.timers(), Duration.ZERO),
                safeguards);
    }

    /** Sees each call to the group or the store before and after it is done. */
    public interface Steps {
        Steps NONE = () -> {};

        void step();

        default Lease around(Lease lease) {
            return new Lease() {
                @Override
                public void prepare(ConsumerRecord last, byte[] plan) {
                    step();
                    lease.prepare(last, plan);
                    step();
                }

                @Override
                public void checkpoint(ConsumerRecord last) {
                    step();
                    lease.checkpoint(last);
                    step();
                }
            };
        }

        default EndpointCalls around(EndpointCalls calls) {
            return new EndpointCalls() {
                @Override
                public EndpointAnswer call(Endpoint endpoint, EndpointRequest request) {
                    step();
                    EndpointAnswer answer = calls.call(endpoint, request);
                    step();
                    return answer;
                }

                @Override
                public List<InetAddress> addresses(URI url) {
                    step();
                    return calls.addresses(url);
                }

                @Override
                public void closeLater(Duration delay, Runnable close) {
                    calls.closeLater(delay, close);
                }
            };
        }

        default ObjectStore around(ObjectStore sink) {
            return new ObjectStore() {
                @Override
                public void write(String key, Content contents, Traits traits) {
                    step();
                    sink.write(key, contents, traits);
                    step();
                }

                @Override
                public boolean exists(String key) {
                    return sink.exists(key);
                }

                @Override
                public List<Entry> entries(String beginning, String after, int most) {
                    return sink.entries(beginning, after, most);
                }

                @Override
                public List<String> folders(String prefix) {
                    return sink.folders(prefix);
                }

                @Override
                public boolean copy(String source, String key) {
                    return sink.copy(source, key);
                }

                @Override
                public Optional<InputStream> read(String key, long offset, long length) {
                    return sink.read(key, offset, length);
                }

                @Override
                public void delete(String key) {
                    step();
                    sink.delete(key);
                    step();
                }

                @Override
                public void discardInterrupted(String key) {
                    sink.discardInterrupted(key);
                }

                @Override
                public String identity(String key) {
                    return sink.identity(key);
                }

                @Override
                public boolean mayBeBlocked(String key) {
                    return sink.mayBeBlocked(key);
                }
            };
        }
    }

    /** The group's answers to one holder. */
    private final class Held implements Lease {

        private final int own;

        Held(int own) {
            this.own = own;
        }

        private void check() {
            if (own != epoch) {
                throw new MillraceException(ErrorCode.LEASE_LOST, "the shard has another holder");
            }
        }

        @Override
        public void prepare(ConsumerRecord last, byte[] plan) {
            check();
            prepared = new Prepared(Mark.of(last), RangePlan.of(plan));
            history.add(prepared);
        }

        @Override
        public void checkpoint(ConsumerRecord last) {
            check();
            checkpoint = Mark.of(last);
            if (prepared != null && checkpoint.compareTo(prepared.end()) >= 0) {
                prepared = null;
            }
        }
    }

    double count(String metric) {
        return Optional.ofNullable(
                        registry.getSampleValue(metric, new String[] {"delivery", "stream"}, new String[] {"d", "s"}))
                .orElse(0.0);
    }
}
