package io.millrace.controller.kafkagroup.live;

import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.group.lag.ShardMeter;
import io.millrace.controller.kafkagroup.live.Ancestry.Span;
import io.millrace.controller.kafkagroup.live.MemberClients.Member;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.controller.kafkagroup.state.TopicStart;
import io.millrace.proto.api.v1.KafkaStartPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Tells brokers when a Kafka client may read a shard that has ancestors in other partitions, so that a group gets the records of each
 * key in order. A fetch names no group, so its user, address and client ID are matched with the members of all groups. A client that
 * matches none is not held, and one that matches several groups waits for all of them.
 *
 * <p>Nothing is stored. A new leader decides from the committed offsets, and only its timeouts begin again. One thread.
 */
public final class OrderGate {

    /** How long a call waits before its caller is told to repeat it. */
    static final int MAX_WAIT_MILLIS = 5_000;

    /** Further calls are answered at once. */
    private static final int MAX_WAITING = 20_000;

    private static final int EXPIRY_INTERVAL_MILLIS = 10_000;

    private final CoordinationLog log;
    private final StartSearches searches;
    private final LongSupplier millis;
    private final MemberClients clients = new MemberClients();
    private final OrderReleases releases;
    private final Map<Topic, ParentWait> waits = new HashMap<>();
    private final Map<Long, Ancestry> ancestries = new HashMap<>();
    private final List<Call> calls = new ArrayList<>();
    private long nextExpiry;

    /** The number of a shard that a client wants to read, and the offset of its partition that the client fetches. */
    public record Fetch(String topic, int number, long offset) {}

    /**
     * The answer to a call.
     *
     * @param readable the positions in the call of the shards that the client may read
     */
    public record Answer(List<Integer> readable, boolean isMember) {}

    private record Topic(String group, long streamUid) {}

    /** A shard of a call, with the groups to which the client may belong. */
    private record Wanted(long streamUid, Optional<Span> span, List<Topic> groups) {
        static final Wanted FREE = new Wanted(0, Optional.empty(), List.of());
    }

    private record Call(List<Wanted> shards, long deadline, CompletableFuture<Answer> response) {}

    /** A member that has the user and client ID of a fetch. */
    private record Match(KafkaGroup group, boolean isSettled, Set<String> topics, Set<StreamPartition> owned) {}

    OrderGate(CoordinationLog log, StartSearches searches, LongSupplier millis, BiConsumer<String, String> events) {
        this.log = log;
        this.searches = searches;
        this.millis = millis;
        releases = new OrderReleases(events);
    }

    public OrderReleases releases() {
        return releases;
    }

    void lead() {
        nextExpiry = millis.getAsLong();
        clients.lead(groups(), millis.getAsLong());
    }

    void stopLeading(MillraceException reason) {
        calls.forEach(call -> call.response().completeExceptionally(reason));
        calls.clear();
        waits.clear();
        ancestries.clear();
        clients.retain(KafkaGroups.EMPTY);
    }

    /** Notes the user of a member whose request has been accepted. */
    public void heard(String group, String memberId, String user) {
        clients.heard(groups().groupOrEmpty(group), memberId, user);
    }

    /** Responds when the client may read any of the shards, or after a few seconds. */
    CompletableFuture<Answer> await(StartSearches.Client client, List<Fetch> shards, ShardMeter meter) {
        long now = millis.getAsLong();
        Map<Boolean, List<Member>> members = clients.find(groups(), client, now).stream()
                .collect(Collectors.partitioningBy(member -> isSameClient(client, member)));
        List<Match> matches = matches(members.getOrDefault(true, List.of()));
        List<Wanted> wanted = shards.stream()
                .map(shard ->
                        members.values().stream().allMatch(List::isEmpty) ? Wanted.FREE : want(matches, shard, now))
                .toList();
        suspect(client, members.getOrDefault(false, List.of()), wanted, now);
        wanted.stream().flatMap(it -> it.groups().stream()).distinct().forEach(topic -> update(topic, meter, now));
        Call call =
                new Call(wanted, calls.size() < MAX_WAITING ? now + MAX_WAIT_MILLIS : now, new CompletableFuture<>());
        if (!respond(call, now)) {
            calls.add(call);
        }
        return call.response();
    }

    /** Java's default client ID contains the name of the group, so it identifies a member whose connections have different addresses. */
    private static boolean isSameClient(StartSearches.Client client, Member member) {
        return member.state().getClientHost().equals(client.host())
                || client.id().startsWith("consumer-" + member.group().name() + "-");
    }

    private List<Match> matches(List<Member> members) {
        Map<String, Boolean> settled = new HashMap<>();
        return members.stream()
                .map(member -> new Match(
                        member.group(),
                        settled.computeIfAbsent(
                                member.group().name(), name -> member.group().isSettled()),
                        member.group().topicsOf(member.state()),
                        KafkaGroupReports.owned(member.group(), member.state(), log.image())))
                .toList();
    }

    private Wanted want(List<Match> matches, Fetch shard, long now) {
        StreamInfo stream = shard.number() < 0
                ? null
                : StreamPartition.topic(log.image(), shard.topic()).orElse(null);
        Span span = stream == null
                ? null
                : ancestry(stream).span(new ShardId(shard.number())).orElse(null);
        if (stream == null || span == null) {
            return Wanted.FREE;
        }
        StreamPartition partition = new StreamPartition(stream.uid(), span.partition());
        List<Topic> topics = new ArrayList<>();
        for (String group : candidates(matches, stream, span, shard.offset())) {
            Topic topic = new Topic(group, stream.uid());
            topics.add(topic);
            releases.recognized(group, partition);
            waits.computeIfAbsent(topic, key -> start(key, stream.name()))
                    .want(span.shard().id(), now);
        }
        return new Wanted(stream.uid(), Optional.of(span), topics);
    }

    /** Returns the groups from which a fetch may come. */
    private static Set<String> candidates(List<Match> matches, StreamInfo stream, Span span, long offset) {
        StreamPartition partition = new StreamPartition(stream.uid(), span.partition());
        List<Match> found = matches.stream()
                .filter(match ->
                        match.topics().contains(stream.name()) || match.owned().contains(partition))
                .toList();
        // A fetch can outlive an assignment, and a rebalancing group has none.
        found = prefer(found, match -> match.owned().contains(partition) || !match.isSettled());
        // A group does not fetch what it has committed, and one that has committed within the shard has been let in.
        found = prefer(found, match -> ParentWait.committed(match.group(), stream.uid(), span.partition()) <= offset);
        found = prefer(found, match -> {
            long committed = ParentWait.committed(match.group(), stream.uid(), span.partition());
            return committed > span.base() && committed <= offset;
        });
        Set<String> names = new LinkedHashSet<>();
        found.forEach(match -> names.add(match.group().name()));
        return names;
    }

    private static List<Match> prefer(List<Match> matches, Predicate<Match> likely) {
        List<Match> preferred = matches.stream().filter(likely).toList();
        return preferred.isEmpty() ? matches : preferred;
    }

    /** Reports the shards of an unrecognized reader that differs from their owners only in its address. */
    private void suspect(StartSearches.Client client, List<Member> elsewhere, List<Wanted> wanted, long now) {
        Map<StreamPartition, Span> unrecognized = new HashMap<>();
        wanted.stream()
                .filter(it -> it.groups().isEmpty())
                .forEach(it -> it.span()
                        .ifPresent(
                                span -> unrecognized.put(new StreamPartition(it.streamUid(), span.partition()), span)));
        if (unrecognized.isEmpty()) {
            return;
        }
        Map<Topic, List<Span>> owned = new HashMap<>();
        for (Match match : matches(elsewhere)) {
            for (StreamPartition partition : match.owned()) {
                Span span = unrecognized.get(partition);
                if (span != null) {
                    owned.computeIfAbsent(
                                    new Topic(match.group().name(), partition.streamUid()), key -> new ArrayList<>())
                            .add(span);
                }
            }
        }
        owned.forEach((topic, spans) -> log.image()
                .visibleStream(topic.streamUid())
                .ifPresent(stream -> suspect(client, groups().groupOrEmpty(topic.group()), stream, spans, now)));
    }

    /** An owner that is being held, or has committed within its shard, is not that reader. */
    private void suspect(StartSearches.Client client, KafkaGroup group, StreamInfo stream, List<Span> spans, long now) {
        Ancestry.Verdict verdict = ancestry(stream)
                .decide(
                        spans.stream().map(span -> span.shard().id()).toList(),
                        parent -> ParentWait.committed(group, stream.uid(), parent.partition()) >= parent.end());
        for (Span span : spans) {
            if (verdict.blockers().containsKey(span.shard().id())
                    && hold(group.name(), stream.uid(), span.shard().id()).isEmpty()
                    && ParentWait.committed(group, stream.uid(), span.partition()) <= span.base()) {
                releases.add(
                        group.name(),
                        stream.name(),
                        new StreamPartition(stream.uid(), span.partition()),
                        OrderReleases.Cause.UNRECOGNIZED,
                        "a reader with its owner's client ID fetched it from another address, " + client.host()
                                + "; if that is the owner, begin its client.id with 'consumer-" + group.name() + "-'",
                        now);
            }
        }
    }

    private ParentWait start(Topic topic, String name) {
        return new ParentWait((shard, cause, reason) -> releases.add(
                topic.group(),
                name,
                new StreamPartition(topic.streamUid(), shard.partition()),
                cause,
                reason,
                millis.getAsLong()));
    }

    /** Answers the calls that need not wait any longer. */
    public void tick(ShardMeter meter) {
        long now = millis.getAsLong();
        // A group that has stopped may be reset, and must then wait again for what it was excused from.
        waits.entrySet()
                .removeIf(wait -> wait.getValue().isIdle()
                        || groups().groupOrEmpty(wait.getKey().group())
                                .members()
                                .isEmpty()
                        || log.image().visibleStream(wait.getKey().streamUid()).isEmpty());
        waits.keySet().forEach(topic -> update(topic, meter, now));
        calls.removeIf(call -> respond(call, now));
        if (now >= nextExpiry) {
            nextExpiry = now + EXPIRY_INTERVAL_MILLIS;
            clients.retain(groups());
            releases.expire(now, name -> groups().group(name).isPresent());
            ancestries.clear();
        }
    }

    private void update(Topic topic, ShardMeter meter, long now) {
        ParentWait wait = waits.get(topic);
        Optional<StreamInfo> stream = log.image().visibleStream(topic.streamUid());
        if (wait != null && wait.isWanted() && stream.isPresent()) {
            KafkaGroup group = groups().groupOrEmpty(topic.group());
            Supplier<Set<StreamPartition>> assigned =
                    once(() -> KafkaGroupReports.owners(group, log.image()).keySet());
            wait.update(
                    new ParentWait.Facts(
                            group,
                            ancestry(stream.get()),
                            once(() -> startOf(group, topic.streamUid())),
                            number -> assigned.get().contains(new StreamPartition(topic.streamUid(), number))),
                    meter,
                    now);
        }
    }

    private static <T> Supplier<T> once(Supplier<T> compute) {
        Map<Boolean, T> computed = new HashMap<>();
        return () -> computed.computeIfAbsent(true, key -> compute.get());
    }

    /** Until its first commit, only the lookups of a group's members show where it has begun. */
    private TopicStart startOf(KafkaGroup group, long streamUid) {
        return TopicStart.of(group, streamUid)
                .or(() -> searches.find(
                        group.name(),
                        streamUid,
                        client -> group.members().values().stream().anyMatch(client::is)))
                .orElse(new TopicStart(group.state().getCreatedMillis(), KafkaStartPosition.KAFKA_START_OTHER));
    }

    // Streams are immutable, and comparing their identity does not visit their shards.
    @SuppressWarnings("ReferenceEquality")
    private Ancestry ancestry(StreamInfo stream) {
        return ancestries.compute(
                stream.uid(), (uid, known) -> known != null && known.stream() == stream ? known : new Ancestry(stream));
    }

    private boolean respond(Call call, long now) {
        List<Integer> readable = new ArrayList<>();
        boolean isMember = false;
        for (int i = 0; i < call.shards().size(); i++) {
            Wanted wanted = call.shards().get(i);
            if (wanted.span().map(span -> isOpen(span, wanted.groups(), now)).orElse(true)) {
                readable.add(i);
            }
            isMember |= !wanted.groups().isEmpty();
        }
        return (!readable.isEmpty() || now >= call.deadline())
                && call.response().complete(new Answer(readable, isMember));
    }

    private boolean isOpen(Span span, List<Topic> topics, long now) {
        ShardId shard = span.shard().id();
        List<ParentWait> open = new ArrayList<>();
        List<ParentWait> closed = new ArrayList<>();
        for (Topic topic : topics) {
            ParentWait wait = waits.get(topic);
            if (wait == null) {
                // The group has stopped. If the client is still there, it asks again.
                return false;
            }
            (wait.isOpen(shard) ? open : closed).add(wait);
        }
        if (!open.isEmpty()) {
            closed.forEach(wait -> wait.delaysTwin(span, now));
            closed.removeIf(wait -> wait.isOpen(shard));
            open.forEach(wait -> wait.waitsForTwin(shard, !closed.isEmpty()));
        }
        return closed.isEmpty();
    }

    /** Returns why a shard is being held back from a group, if it is. The text continues "Partition 1 ". */
    Optional<String> hold(String group, long streamUid, ShardId shard) {
        return Optional.ofNullable(waits.get(new Topic(group, streamUid))).flatMap(wait -> wait.explain(shard));
    }

    private KafkaGroups groups() {
        return log.state().kafkaGroups();
    }
}
