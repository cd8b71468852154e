package io.millrace.cli.topic;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.millrace.cli.access.Denies;
import io.millrace.cli.connection.Cluster;
import io.millrace.cli.option.Waiting;
import io.millrace.cli.resource.Declarations;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Ranges;
import io.millrace.cli.resource.Resource;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.AdminClient;
import io.millrace.client.NewStream;
import io.millrace.client.StreamDescription;
import io.millrace.client.TopicClient;
import io.millrace.client.TopicDescription;
import io.millrace.client.TopicDescription.Partitioning;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.error.NotFound;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.queue.Queues;
import io.millrace.controller.topic.command.TopicHandlers;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.GetResourcePolicyRequest;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** A stream or topic in resource files. Its creation defines all configs and tags, and the other lines change what they name. */
public final class DeclaredStream extends Resource {

    private static final int MAX_NAME_OF_STREAM = 128;
    private static final int MAX_NAME_OF_TOPIC = 249;
    private static final int MIN_RECORD_KIB = 1024;

    private final String name;
    private final DeclaredConfigs configs;
    private final Map<String, String> addedTags = new TreeMap<>();
    private Optional<NewStream> stream = Optional.empty();
    private boolean isTopic;

    /** The shards or partitions of the creation, or 0 if it names no number. */
    private int count;

    private int minPartitions;
    private boolean movesKeys;
    private Optional<StreamMode> mode = Optional.empty();
    private Optional<Partitioning> partitioning = Optional.empty();
    private Optional<String> keyId = Optional.empty();
    private boolean isNew;

    public DeclaredStream(String name) {
        super("Stream '" + name + "'");
        this.name = name;
        configs = new DeclaredConfigs(name);
    }

    public static DeclaredStream in(Declarations files, String name) {
        return files.changed(DeclaredStream.class, name, DeclaredStream::new);
    }

    /** @param others the topic configs that the options imply */
    public void createStream(NewStream wanted, Map<String, String> others) {
        stream = Optional.of(wanted);
        count = wanted.shards();
        configs.createStream(wanted.retention(), others);
    }

    DeclaredStream createTopic(Optional<Integer> partitions, Map<String, String> wanted) {
        partitions.ifPresent(it -> Ranges.check("--partitions", it, 1, Integer.MAX_VALUE));
        isTopic = true;
        count = partitions.orElse(0);
        configs.createTopic(wanted);
        return this;
    }

    public DeclaredConfigs configs() {
        return configs;
    }

    public void setMode(StreamMode wanted) {
        mode = Optional.of(wanted);
    }

    void setPartitioning(Partitioning wanted) {
        partitioning = Optional.of(wanted);
    }

    void growTo(int total, boolean force) {
        Ranges.check("--total", total, 1, Integer.MAX_VALUE);
        minPartitions = Math.max(minPartitions, total);
        movesKeys |= force;
        setPartitioning(Partitioning.FIXED);
    }

    /** @param wanted empty for no encryption */
    public void encrypt(String wanted) {
        keyId = Optional.of(wanted);
    }

    public void addTags(Map<String, String> tags) {
        addedTags.putAll(tags);
    }

    @Override
    public String title() {
        return isTopic ? "Topic '" + name + "'" : super.title();
    }

    @Override
    public Stage stage() {
        return Stage.STREAMS;
    }

    @Override
    public void check(Declarations files) {
        Ranges.checkName(name, stream.isPresent() ? MAX_NAME_OF_STREAM : MAX_NAME_OF_TOPIC);
        if (isTopic) {
            TopicHandlers.name(name).ifPresent(refusal -> {
                throw refusal.exception();
            });
        }
        stream.ifPresent(it -> Ranges.check("--max-record", it.maxRecordKib(), MIN_RECORD_KIB, Integer.MAX_VALUE));
        Ranges.checkTags(tags(Map.of()));
        configs.check();
        if (mode().equals(Optional.of(StreamMode.ON_DEMAND))
                && partitioning().equals(Optional.of(Partitioning.FIXED))) {
            throw CommandFailure.usage("a fixed topic cannot be in on-demand mode; add `topic configure " + name
                    + " --elastic`, or use the provisioned mode");
        }
    }

    @Override
    public void compare(Lookups lookups, Differences all) {
        Cluster cluster = lookups.cluster();
        Optional<StreamDescription> found =
                NotFound.asEmpty(() -> cluster.admin().describeStream(name));
        if (found.isEmpty()) {
            if (!isCreated()) {
                throw CommandFailure.refused("it does not exist; add a line with `stream create` or `topic create`");
            }
            all.needs("create it").applyWith(step(lookups, () -> create(cluster)));
            return;
        }
        if (found.get().status() == StreamStatus.DELETING) {
            throw CommandFailure.refused("it is being deleted; run the files again when it is gone");
        }
        StreamDescription present = found.get().status() == StreamStatus.ACTIVE ? found.get() : awaitActive(lookups);
        TopicDescription topic = cluster.topics().describe(name);
        requireSameKind(cluster);
        StoredRecords records = new StoredRecords(lookups, topic, isNew);
        // The records that arrive during the other steps should be encrypted already.
        keyId.ifPresent(wanted -> all.of(
                        "",
                        "the encryption key",
                        wanted,
                        cluster.encryption().keyId(name).orElse(""))
                .applyWith(step(lookups, () -> encrypt(cluster, wanted))));
        Optional<Integer> maxRecordKib =
                stream.map(NewStream::maxRecordKib).filter(it -> !configs.names(TopicConfigs.MAX_MESSAGE_BYTES));
        maxRecordKib.ifPresent(wanted -> all.of("--max-record", wanted, present.maxRecordKib())
                .applyWith(() -> cluster.admin().updateMaxRecordSize(name, wanted)));
        configs.compare(cluster, topic, maxRecordKib.map(it -> present.maxRecordKib()), records, all);
        compareTags(lookups, all);
        compareCapacity(lookups, present, topic, records, all);
    }

    private void create(Cluster cluster) {
        stream.ifPresentOrElse(
                cluster.admin()::createStream,
                () -> cluster.topics()
                        .create(name, Math.max(1, Math.max(count, minPartitions)), configs.wanted(Map.of())));
        isNew = true;
    }

    private void encrypt(Cluster cluster, String key) {
        if (key.isEmpty()) {
            cluster.encryption().stop(name);
        } else {
            cluster.encryption().start(name, key);
        }
    }

    private void requireSameKind(Cluster cluster) {
        if (!isCreated()) {
            return;
        }
        ClusterCalls calls = ClusterCalls.of(cluster.client());
        Optional<String> owner = suffix(Queues.OWN_STREAM_PREFIX)
                .flatMap(it -> NotFound.asEmpty(() -> cluster.queues().describe(it)))
                .filter(queue -> queue.stream().isEmpty())
                .map(queue -> "queue " + queue.name())
                .or(() -> suffix(Deliveries.OWN_STREAM_PREFIX)
                        .flatMap(it -> calls.find(
                                DeliveryServiceGrpc.getDescribeDeliveryMethod(),
                                DescribeDeliveryRequest.newBuilder().setName(it).build()))
                        .filter(delivery ->
                                delivery.getSpec().getDeliveryStream().getDirectPut())
                        .map(delivery -> "delivery " + delivery.getName()));
        if (owner.isPresent()) {
            throw CommandFailure.refused("this stream holds the records of " + owner.get() + "; choose another name");
        }
        StreamLayout layout = calls.call(
                MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                DescribeLayoutRequest.newBuilder().setStreamName(name).build());
        MirrorStreams.unfinishedRestore(name, layout.getOwner()).ifPresent(warning -> {
            throw CommandFailure.refused(warning);
        });
        boolean wasTopic = layout.getSettings().getTopic();
        if (wasTopic != isTopic) {
            throw CommandFailure.refused((wasTopic
                            ? "it was created as a topic, without shard rate limits; declare it with `topic create`"
                            : "it was created as a stream, with shard rate limits; declare it with `stream create`")
                    + ", or delete it and its records with " + Differences.command("stream", "delete", name));
        }
    }

    private void compareTags(Lookups lookups, Differences all) {
        if (stream.isEmpty() && addedTags.isEmpty()) {
            return;
        }
        AdminClient admin = lookups.cluster().admin();
        Map<String, String> present = admin.listTags(name);
        Denies.compareTags(lookups, tags(present), present, () -> policy(lookups.cluster()), all, wanted -> {
            Map<String, String> added =
                    Maps.filterEntries(wanted, tag -> !present.entrySet().contains(tag));
            Set<String> removed = Sets.difference(present.keySet(), wanted.keySet());
            if (!added.isEmpty()) {
                admin.tagStream(name, added);
            }
            if (!removed.isEmpty()) {
                admin.untagStream(name, removed);
            }
        });
    }

    private String policy(Cluster cluster) {
        GetResourcePolicyRequest.Builder request = GetResourcePolicyRequest.newBuilder();
        request.getResourceBuilder().setStreamName(name);
        return ClusterCalls.of(cluster.client())
                .call(AdminServiceGrpc.getGetResourcePolicyMethod(), request.build())
                .getPolicy();
    }

    /** Only an elastic stream can be scaled or be in on-demand mode, and only a provisioned one can be fixed or grow. */
    private void compareCapacity(
            Lookups lookups,
            StreamDescription present,
            TopicDescription topic,
            StoredRecords records,
            Differences all) {
        Cluster cluster = lookups.cluster();
        Partitioning wanted = partitioning().orElse(topic.partitioning());
        if (wanted == Partitioning.ELASTIC) {
            all.of("partitioning", wanted, topic.partitioning())
                    .applyWith(step(lookups, () -> cluster.topics().makeElastic(name)));
        }
        if (mode().isPresent()) {
            all.of("--mode", mode().get(), present.mode());
            if (mode.isEmpty()
                    && mode().get() == StreamMode.PROVISIONED
                    && present.mode() == StreamMode.ON_DEMAND
                    && records.mayExist()) {
                all.leave("It would no longer follow its load. Add a line `stream mode " + name + " on-demand`, or run "
                        + Differences.command("stream", "mode", name, "provisioned") + ".");
                return;
            }
            all.applyWith(step(lookups, () -> cluster.admin().updateStreamMode(name, mode().orElseThrow())));
        }
        boolean scalesItself = mode().orElse(present.mode()) == StreamMode.ON_DEMAND
                || stream.filter(it -> it.mode() == StreamMode.ON_DEMAND).isPresent();
        if (minPartitions > 0 || (isTopic && count > 0 && wanted == Partitioning.FIXED)) {
            comparePartitions(lookups, topic.partitions().size(), records, all);
        } else if (stream.isPresent() && count > 0 && !scalesItself) {
            all.of("--shards", count, present.openShards());
            if (topic.partitioning() == Partitioning.FIXED && wanted == Partitioning.FIXED) {
                all.leave("It is fixed, because Kafka clients may write to it. Declare the present number, or add"
                        + " partitions with a line `topic add-partitions`.");
            } else if (count < present.openShards() && records.mayExist()) {
                all.leave("Fewer shards may throttle its writers. Declare the present number, omit --shards, or run "
                        + Differences.command("stream", "scale", name, String.valueOf(count)) + ".");
            } else {
                all.applyWith(() -> scale(lookups, present.openShards()));
            }
        }
        if (wanted == Partitioning.FIXED) {
            all.of("partitioning", wanted, topic.partitioning())
                    .applyWith(step(lookups, () -> cluster.topics().makeFixed(name)));
        }
    }

    private void comparePartitions(Lookups lookups, int present, StoredRecords records, Differences all) {
        int wanted = Math.max(count, minPartitions);
        if (present == wanted || (present > wanted && minPartitions > 0)) {
            return;
        }
        all.of("--partitions", wanted, present);
        if (present > wanted) {
            all.leave("Partitions cannot be removed. Declare --partitions " + present + ".");
        } else if (wanted > minPartitions && records.mayHaveKeys()) {
            all.leave("It may have records with keys, which would then belong to other partitions. To accept that, run "
                    + Differences.command("topic", "add-partitions", name, "--total", String.valueOf(wanted)) + ".");
        } else {
            TopicClient topics = lookups.cluster().topics();
            all.applyWith(step(lookups, () -> {
                if (topics.describe(name).partitioning() == Partitioning.ELASTIC) {
                    topics.makeFixed(name);
                }
                if (movesKeys || wanted > minPartitions) {
                    topics.forceGrow(name, wanted);
                } else {
                    topics.grow(name, wanted);
                }
            }));
        }
    }

    /** By default, one request may at most double or halve the shards. */
    private void scale(Lookups lookups, int from) {
        for (int shards = from; shards != count; ) {
            shards = Math.clamp(count, Math.ceilDiv(shards, 2), shards * 2);
            lookups.cluster().admin().updateShardCount(name, shards);
            awaitActive(lookups);
        }
    }

    /** Most changes need an active stream, so each waits for its end. */
    private Runnable step(Lookups lookups, Runnable change) {
        return () -> {
            change.run();
            awaitActive(lookups);
        };
    }

    private StreamDescription awaitActive(Lookups lookups) {
        return waiting(lookups).until("waiting for '" + name + "'", Waiting.active(lookups.cluster(), name));
    }

    private boolean isCreated() {
        return isTopic || stream.isPresent();
    }

    private Optional<StreamMode> mode() {
        return mode.or(() -> stream.map(NewStream::mode))
                .or(() -> Optional.of(StreamMode.PROVISIONED).filter(it -> isTopic));
    }

    private Optional<Partitioning> partitioning() {
        return partitioning.or(() -> Optional.of(Partitioning.FIXED).filter(it -> isTopic));
    }

    private Map<String, String> tags(Map<String, String> present) {
        Map<String, String> tags = new TreeMap<>(stream.map(NewStream::tags).orElse(present));
        tags.putAll(addedTags);
        return tags;
    }

    private Optional<String> suffix(String prefix) {
        return Optional.of(name).filter(it -> it.startsWith(prefix)).map(it -> it.substring(prefix.length()));
    }
}
