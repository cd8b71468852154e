package io.millrace.controller.coordination.api;

import io.millrace.common.auth.Callers;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.LeasePosition;
import io.millrace.controller.coordination.kafka.StartSearches;
import io.millrace.controller.coordination.kafkastate.KafkaGroup;
import io.millrace.controller.coordination.kafkastate.KafkaGroupLimits;
import io.millrace.controller.coordination.kafkastate.StreamPartition;
import io.millrace.controller.coordination.kafkastate.TopicStart;
import io.millrace.controller.coordination.lag.ShardMeter;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsResponse;
import io.millrace.proto.api.v1.KafkaOffset;
import io.millrace.proto.api.v1.KafkaStartPosition;
import io.millrace.proto.api.v1.ReportOffsetLookupsRequest;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaOffsetCommit;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Gives a Kafka consumer group an offset in the partitions in which it has never committed, so that it gets every record since its
 * {@link TopicStart}. Without one, a client with default settings jumps to the end. An instance serves one call, and must be created
 * on the thread of its handler. Its methods run on the thread of the coordinator.
 */
final class KafkaGroupStarts {

    private final GroupBackend backend;
    private final StartSearches searches;
    private final Caller caller = Callers.current();

    /** A partition without an offset. */
    private record Unread(ShardChain chain, TopicStart start) {

        /** Returns whether a reshard or a request for more partitions has added it since the start. */
        boolean isNew() {
            return chain.links().stream()
                    .flatMap(link -> chain.stream().shard(link.shard()).stream())
                    .allMatch(shard -> !shard.parents().isEmpty() && shard.createdMillis() >= start.millis());
        }
    }

    KafkaGroupStarts(GroupBackend backend) {
        this.backend = backend;
        searches = backend.kafka().searches();
    }

    void report(ReportOffsetLookupsRequest request) {
        MetadataImage image = backend.image();
        Map<Long, Set<KafkaStartPosition>> positions = new HashMap<>();
        request.getLookupsList()
                .forEach(lookup -> image.stream(lookup.getTopicName())
                        .ifPresent(stream -> positions
                                .computeIfAbsent(stream.uid(), uid -> EnumSet.noneOf(KafkaStartPosition.class))
                                .add(KafkaGroupRequests.known(lookup.getPosition()))));
        searches.lookedUp(client(request.getClientId()), positions);
    }

    /**
     * Returns a commit with the start of each topic in which it is the group's first.
     *
     * @param clientId that of the consumer; empty if a producer commits for it
     */
    KafkaOffsetCommit addTo(String name, KafkaOffsetCommit commit, Optional<String> clientId) {
        if (commit.getShare() || !backend.image().cluster().allows(FeatureLevels.TOPIC_STARTS)) {
            return commit;
        }
        KafkaGroup group = backend.state().kafkaGroups().group(name).orElseGet(() -> KafkaGroup.empty(name));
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
            return client ->
                    client.host().equals(member.getClientHost()) && client.id().equals(member.getClientId());
        }
        return client -> client.equals(client(clientId.orElse(client.id())));
    }

    private StartSearches.Client client(String id) {
        return new StartSearches.Client(caller.getPrincipal(), caller.getSourceIp(), KafkaGroupRequests.printable(id));
    }

    /** Returns a group's offsets and starts. It fails if a start cannot be measured, because "no offset" would skip records. */
    CompletableFuture<FetchOffsetsResponse> fetch(FetchOffsetsRequest request) {
        CoordinationState state = backend.state();
        MetadataImage image = backend.image();
        FetchOffsetsResponse committed = KafkaGroupResponses.offsets(state, request, image);
        KafkaGroup group = KafkaGroupResponses.consumerGroup(state, request.getGroupName());
        List<Unread> unread = unread(group, request, committed, image);
        return measure(unread, it -> LeasePosition.TRIM_HORIZON)
                .thenCombine(
                        measure(
                                unread,
                                it -> new LeasePosition.AtTimestamp(it.start().millis())),
                        (oldest, later) -> {
                            FetchOffsetsResponse.Builder response = committed.toBuilder();
                            unread.forEach(it -> start(it, group, oldest, later).ifPresent(response::addOffsets));
                            return response.build();
                        });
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

    private Optional<TopicStart> search(KafkaGroup group, long streamUid, FetchOffsetsRequest request) {
        Optional<TopicStart> start = TopicStart.of(group, streamUid);
        if (start.isEmpty() && group.name().length() <= KafkaGroupLimits.MAX_NAME_LENGTH) {
            searches.begin(group.name(), streamUid, client(request.getClientId()));
        }
        return start;
    }

    private CompletableFuture<Map<Long, ShardMeter.Measure>> measure(
            List<Unread> unread, Function<Unread, LeasePosition> position) {
        return ShardChain.measure(
                backend.meter(), unread.stream().map(it -> it.chain().from(position.apply(it))));
    }

    private static Optional<KafkaOffset> start(
            Unread unread,
            KafkaGroup group,
            Map<Long, ShardMeter.Measure> oldest,
            Map<Long, ShardMeter.Measure> later) {
        ShardChain chain = unread.chain();
        ShardChain.Mark first = chain.mark(oldest).orElseThrow(() -> chain.unmeasured("partition"));
        ShardChain.Mark since = chain.mark(later).orElseThrow(() -> chain.unmeasured("partition"));
        // A record can arrive between the two measurements.
        boolean noneOlder = first.offset() == first.end() || since.offset() <= first.offset();
        OptionalLong offset = unread.start().offset(first.offset(), noneOlder ? first.offset() : since.offset());
        // Tools that inspect a stopped group expect no offset where it has committed none and has nothing to read.
        if (offset.isEmpty() || (group.members().isEmpty() && !unread.isNew() && offset.getAsLong() >= first.end())) {
            return Optional.empty();
        }
        return Optional.of(KafkaOffset.newBuilder()
                .setTopicName(chain.stream().name())
                .setPartition(chain.number())
                .setOffset(offset.getAsLong())
                .setLeaderEpoch(-1)
                .build());
    }
}
