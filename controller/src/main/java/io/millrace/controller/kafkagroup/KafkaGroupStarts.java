package io.millrace.controller.kafkagroup;

import io.millrace.common.auth.Callers;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.Growth;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.job.GroupBackend;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.kafkagroup.live.StartSearches;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroupLimits;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.controller.kafkagroup.state.TopicStart;
import io.millrace.controller.position.ShardChain;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsResponse;
import io.millrace.proto.api.v1.KafkaOffset;
import io.millrace.proto.api.v1.KafkaStartPosition;
import io.millrace.proto.api.v1.ReportOffsetLookupsRequest;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaOffsetCommit;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Gives a Kafka consumer group an offset in the partitions in which it has never committed, so that it gets every record since its
 * {@link TopicStart}. Without one, a client with default settings jumps to the end. An instance serves one call, and must be created
 * on the thread of its handler. Its methods run on the thread of the coordinator.
 */
public final class KafkaGroupStarts {

    /** Newer commits are answered without asking the nodes, so that the rebalances of a running group do not wait for them. */
    private static final Duration RECENT_COMMIT = Duration.ofMinutes(5);

    private final GroupBackend backend;
    private final StartSearches searches;
    private final Caller caller = Callers.current();

    /** A partition without an offset. */
    private record Unread(ShardChain chain, TopicStart start) {

        boolean startsAtOldest() {
            return start.position() == KafkaStartPosition.KAFKA_START_EARLIEST;
        }
    }

    public KafkaGroupStarts(GroupBackend backend) {
        this.backend = backend;
        searches = backend.kafka().searches();
    }

    void report(ReportOffsetLookupsRequest request) {
        MetadataImage image = backend.image();
        Map<Long, Set<KafkaStartPosition>> positions = new HashMap<>();
        for (ReportOffsetLookupsRequest.Lookup lookup : request.getLookupsList()) {
            image.stream(lookup.getTopicName())
                    .ifPresent(stream -> positions
                            .computeIfAbsent(stream.uid(), uid -> EnumSet.noneOf(KafkaStartPosition.class))
                            .add(KafkaGroupRequests.known(lookup.getPosition())));
        }
        searches.lookedUp(client(request.getClientId()), positions);
    }

    /**
     * Returns a commit with the start of each topic in which it is the group's first.
     *
     * @param clientId that of the consumer; empty if a producer commits for it
     */
    public KafkaOffsetCommit addTo(String name, KafkaOffsetCommit commit, Optional<String> clientId) {
        if (commit.getShare() || !backend.image().cluster().allows(FeatureLevels.TOPIC_STARTS)) {
            return commit;
        }
        KafkaGroup group = backend.state().kafkaGroups().groupOrEmpty(name);
        Predicate<StartSearches.Client> isCommitter = committer(group, commit, clientId);
        Map<Long, Optional<TopicStart>> starts = new HashMap<>();
        KafkaOffsetCommit.Builder started = commit.toBuilder();
        for (int i = 0; i < commit.getOffsetsCount(); i++) {
            KafkaOffsetState offset = commit.getOffsets(i);
            Optional<TopicStart> start = starts.computeIfAbsent(
                    offset.getStreamUid(),
                    uid -> group.offsetsIn(uid).isEmpty() ? searches.find(name, uid, isCommitter) : Optional.empty());
            if (start.isPresent() && offset.getStartMillis() == 0) {
                started.setOffsets(i, start.get().addTo(offset.toBuilder()));
            }
        }
        return started.build();
    }

    private Predicate<StartSearches.Client> committer(
            KafkaGroup group, KafkaOffsetCommit commit, Optional<String> clientId) {
        KafkaMemberState member = group.members().get(commit.getMemberId());
        if (clientId.isEmpty() && member != null) {
            return client -> client.is(member);
        }
        return client -> client.equals(client(clientId.orElse(client.id())));
    }

    private StartSearches.Client client(String id) {
        return new StartSearches.Client(caller.getPrincipal(), caller.getSourceIp(), KafkaGroupRequests.printable(id));
    }

    /** Returns a group's offsets and starts. The client must ask again if a start time cannot be looked up, because "no offset" would skip records. */
    CompletableFuture<FetchOffsetsResponse> fetch(FetchOffsetsRequest request) {
        CoordinationState state = backend.state();
        MetadataImage image = backend.image();
        FetchOffsetsResponse committed = KafkaGroupResponses.offsets(state, request, image);
        KafkaGroup group = state.kafkaGroups().consumerGroupOrEmpty(request.getGroupName());
        List<Unread> unread = unread(group, request, committed, image);
        List<KafkaOffset> announced = announced(group, request, image);
        Map<Map.Entry<String, Integer>, ShardChain> idle = idle(group, request, image);
        var fromOldest = ShardChain.measure(
                backend.meter(),
                Stream.concat(unread.stream().map(Unread::chain), idle.values().stream())
                        .map(chain -> chain.from(LeasePosition.TRIM_HORIZON)));
        var fromStart = ShardChain.measure(
                backend.meter(),
                unread.stream()
                        .filter(it -> !it.startsAtOldest())
                        .map(it -> it.chain()
                                .from(new LeasePosition.AtTimestamp(it.start().millis()))));
        return fromOldest.thenCombine(fromStart, (oldest, later) -> {
            FetchOffsetsResponse.Builder response = committed.toBuilder().addAllOffsets(announced);
            for (KafkaOffset.Builder offset : response.getOffsetsBuilderList()) {
                Optional.ofNullable(idle.get(Map.entry(offset.getTopicName(), offset.getPartition())))
                        .flatMap(chain -> chain.mark(oldest))
                        .filter(first -> first.offset() > offset.getOffset())
                        .ifPresent(first -> offset.setOffset(first.offset()).setLeaderEpoch(-1));
            }
            for (Unread it : unread) {
                ShardChain chain = it.chain();
                Optional<ShardChain.Mark> first = chain.mark(oldest);
                Optional<ShardChain.Mark> since = it.startsAtOldest() ? first : chain.mark(later);
                if (first.isPresent() && since.isPresent()) {
                    response.addOffsets(start(it, first.get(), since.get()));
                } else if (it.startsAtOldest()) {
                    // If this record has expired, the client looks up the oldest one itself.
                    response.addOffsets(offset(chain, chain.links().get(0).baseOffset()));
                } else if (request.getRequireStable()) {
                    // librdkafka asks again after this answer, but gives up after a failure.
                    response.addUnstable(offset(chain, 0));
                } else {
                    throw chain.unmeasured("partition");
                }
            }
            return response.build();
        });
    }

    /** Returns the partitions in which the record at the offset may have expired, and the client would then jump to the end. */
    private Map<Map.Entry<String, Integer>, ShardChain> idle(
            KafkaGroup group, FetchOffsetsRequest request, MetadataImage image) {
        long recent = backend.kafka().clusterMillis() - RECENT_COMMIT.toMillis();
        Map<Map.Entry<String, Integer>, ShardChain> idle = new HashMap<>();
        for (KafkaOffset wanted : request.getToReadList()) {
            StreamPartition.topic(image, wanted.getTopicName())
                    .ifPresent(stream -> Optional.ofNullable(
                                    group.offsets().get(new StreamPartition(stream.uid(), wanted.getPartition())))
                            .filter(offset -> offset.getStartPosition() == KafkaStartPosition.KAFKA_START_LATEST
                                    && offset.getCommittedMillis() <= recent)
                            .flatMap(offset -> Partitions.get(stream, offset.getPartition()))
                            .ifPresent(partition -> idle.put(
                                    Map.entry(stream.name(), partition.number()), ShardChain.of(stream, partition))));
        }
        return idle;
    }

    private List<Unread> unread(
            KafkaGroup group, FetchOffsetsRequest request, FetchOffsetsResponse committed, MetadataImage image) {
        Set<Map.Entry<String, Integer>> answered = new HashSet<>();
        committed.getUnstableList().forEach(it -> answered.add(Map.entry(it.getTopicName(), it.getPartition())));
        Map<Long, Optional<TopicStart>> starts = new HashMap<>();
        List<Unread> unread = new ArrayList<>();
        for (KafkaOffset wanted : request.getToReadList()) {
            StreamInfo stream =
                    StreamPartition.topic(image, wanted.getTopicName()).orElse(null);
            if (stream != null
                    && !group.offsets().containsKey(new StreamPartition(stream.uid(), wanted.getPartition()))) {
                Optional<TopicStart> start = starts.computeIfAbsent(stream.uid(), uid -> search(group, uid, request));
                if (start.isPresent() && answered.add(Map.entry(stream.name(), wanted.getPartition()))) {
                    Partitions.get(stream, wanted.getPartition())
                            .ifPresent(
                                    partition -> unread.add(new Unread(ShardChain.of(stream, partition), start.get())));
                }
            }
        }
        return unread;
    }

    /** Returns the starts in the partitions that consumers already see, but that a growth has not opened yet. */
    private static List<KafkaOffset> announced(KafkaGroup group, FetchOffsetsRequest request, MetadataImage image) {
        Map<String, Optional<Growth>> growths = new HashMap<>();
        List<KafkaOffset> offsets = new ArrayList<>();
        for (KafkaOffset wanted : request.getToReadList()) {
            growths.computeIfAbsent(
                            wanted.getTopicName(),
                            name -> StreamPartition.topic(image, name).flatMap(stream -> Growth.of(image, stream)))
                    .filter(growth -> growth.shard(wanted.getPartition()).isPresent())
                    .filter(growth -> !group.offsetsIn(growth.stream().uid()).isEmpty())
                    .ifPresent(growth -> offsets.add(wanted.toBuilder()
                            .setOffset(growth.stream().mirror().getLineage().getNewPartitionOffset())
                            .setLeaderEpoch(-1)
                            .build()));
        }
        return offsets;
    }

    private Optional<TopicStart> search(KafkaGroup group, long streamUid, FetchOffsetsRequest request) {
        Optional<TopicStart> start = TopicStart.of(group, streamUid);
        if (start.isEmpty() && group.name().length() <= KafkaGroupLimits.MAX_NAME_LENGTH) {
            searches.begin(group.name(), streamUid, client(request.getClientId()));
        }
        return start;
    }

    private static KafkaOffset start(Unread unread, ShardChain.Mark first, ShardChain.Mark since) {
        // A record can arrive between the two measurements.
        boolean noneOlder = first.offset() == first.end() || since.offset() <= first.offset();
        long later = noneOlder ? first.offset() : since.offset();
        return offset(unread.chain(), unread.start().offset(first.offset(), later));
    }

    private static KafkaOffset offset(ShardChain chain, long offset) {
        return KafkaOffset.newBuilder()
                .setTopicName(chain.stream().name())
                .setPartition(chain.number())
                .setOffset(offset)
                .setLeaderEpoch(-1)
                .build();
    }
}
