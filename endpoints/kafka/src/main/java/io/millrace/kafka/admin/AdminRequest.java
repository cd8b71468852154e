package io.millrace.kafka.admin;

import io.grpc.MethodDescriptor;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.kafka.api.KafkaErrors;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.Topic;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The work of one administrative request: calls that survive an election, and waits within the request's timeout. */
public final class AdminRequest {
    private static final Logger LOG = LoggerFactory.getLogger(AdminRequest.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

    private static final int LEADER_CHECKS = 15;

    /** Bounds the load that one request with thousands of topics puts on the controllers. */
    private static final int MAX_CONCURRENT_ITEMS = 32;

    private static final int MAX_ITEMS = 20_000;

    private final RequestContext context;
    private final boolean waits;
    private final long deadlineNanos;

    /** Creates the work of a request that has no timeout of its own. */
    public AdminRequest(RequestContext context) {
        this(context, (int) RequestContext.DEFAULT_TIMEOUT.toMillis());
    }

    /** As in Kafka, a timeout that is not positive means that the client does not wait for changes to finish. */
    AdminRequest(RequestContext context, int timeoutMillis) {
        this.context = context;
        waits = timeoutMillis > 0;
        long maxNanos = RequestContext.DEFAULT_TIMEOUT.toNanos();
        deadlineNanos =
                nowNanos() + (waits ? Math.min(maxNanos, TimeUnit.MILLISECONDS.toNanos(timeoutMillis)) : maxNanos);
    }

    /**
     * Runs {@code work} for each item, and returns the results in the order of the items. An item whose work fails gets
     * the result of {@code failed}, and does not affect the others.
     */
    public <I, R> CompletableFuture<List<R>> each(
            Collection<I> items, Function<I, CompletableFuture<R>> work, BiFunction<I, Throwable, R> failed) {
        if (items.size() > MAX_ITEMS) {
            throw new InvalidRequestException("The request has " + items.size() + " topics or resources; send at most "
                    + MAX_ITEMS + " at a time.");
        }
        List<CompletableFuture<R>> results = new ArrayList<>(items.size());
        for (I item : items) {
            CompletableFuture<?> turn = results.size() < MAX_CONCURRENT_ITEMS
                    ? CompletableFuture.completedFuture(null)
                    : results.get(results.size() - MAX_CONCURRENT_ITEMS);
            results.add(turn.thenComposeAsync(
                            previous -> context.isCanceled() ? canceled() : work.apply(item),
                            context.client().executor())
                    .exceptionally(failure -> failed.apply(item, GrpcErrors.unwrap(failure))));
        }
        return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> results.stream().map(CompletableFuture::join).toList());
    }

    private static <R> CompletableFuture<R> canceled() {
        return CompletableFuture.failedFuture(new MillraceException(ErrorCode.TIMEOUT, "The connection was closed."));
    }

    /** Calls a method, and repeats the call while the controllers have no leader. */
    public <Q, A> CompletableFuture<A> call(MethodDescriptor<Q, A> method, Q request) {
        return context.call(method, request)
                .exceptionallyCompose(
                        failure -> hasCode(failure, ErrorCode.NO_LEADER, ErrorCode.NOT_LEADER, ErrorCode.UNAVAILABLE)
                                        && !isOverdue()
                                ? after(RETRY_INTERVAL).thenCompose(later -> call(method, request))
                                : CompletableFuture.failedFuture(failure));
    }

    /** Returns a topic as the leading controller knows it. */
    CompletableFuture<Topic> describe(String name) {
        return call(
                        TopicServiceGrpc.getDescribeTopicsMethod(),
                        DescribeTopicsRequest.newBuilder().addNames(name).build())
                .thenApply(response -> response.getTopicsList().stream()
                        .findFirst()
                        .orElseThrow(() -> new UnknownTopicOrPartitionException("Topic " + name + " does not exist.")));
    }

    /** Waits until no earlier change of a stream is in progress, because the controllers would reject another one. */
    CompletableFuture<Void> settled(String name, StreamStatus... transitions) {
        Set<StreamStatus> busy = Set.of(transitions);
        return until(
                "An earlier change of topic " + name,
                image -> image.stream(name)
                        .filter(stream -> busy.contains(stream.status()))
                        .isEmpty());
    }

    /** Waits until this server's metadata shows that a change has finished, unless the client does not wait. */
    CompletableFuture<Void> finished(String change, Predicate<MetadataImage> done) {
        return waits ? until(change, done) : CompletableFuture.completedFuture(null);
    }

    /**
     * Waits briefly until Metadata names the leaders of a new topic, because Kafka's tools fail without them. The controller
     * learns the leader of a new replica group only from a heartbeat. The future does not fail.
     */
    CompletableFuture<Void> led(String name) {
        return led(name, waits ? LEADER_CHECKS : 0);
    }

    private CompletableFuture<Void> led(String name, int checks) {
        if (checks == 0 || isOverdue()) {
            return CompletableFuture.completedFuture(null);
        }
        // The caller may be allowed to create a topic, but not to describe it.
        return context.asServer()
                .call(
                        TopicServiceGrpc.getDescribeTopicsMethod(),
                        DescribeTopicsRequest.newBuilder().addNames(name).build(),
                        Duration.ofNanos(deadlineNanos - nowNanos()))
                .thenCompose(found -> found.getTopicsList().stream()
                                .flatMap(topic -> topic.getPartitionsList().stream())
                                .allMatch(partition -> partition.getLeaderId() > 0)
                        ? CompletableFuture.<Void>completedFuture(null)
                        : after(RETRY_INTERVAL).thenCompose(later -> led(name, checks - 1)))
                .exceptionally(failure -> null);
    }

    private CompletableFuture<Void> until(String change, Predicate<MetadataImage> done) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        poll(change, done, result);
        return result;
    }

    private void poll(String change, Predicate<MetadataImage> done, CompletableFuture<Void> result) {
        if (done.test(context.backend().image().get())) {
            result.complete(null);
        } else if (isOverdue()) {
            result.completeExceptionally(new MillraceException(
                    ErrorCode.TIMEOUT, change + " has not finished yet. It continues; see `millrace cluster status`."));
        } else {
            context.backend().environment().timers().after(POLL_INTERVAL, () -> poll(change, done, result));
        }
    }

    private CompletableFuture<Void> after(Duration delay) {
        CompletableFuture<Void> later = new CompletableFuture<>();
        context.backend().environment().timers().after(delay, () -> later.complete(null));
        return later;
    }

    private boolean isOverdue() {
        return context.isCanceled() || nowNanos() - deadlineNanos >= 0;
    }

    private long nowNanos() {
        return context.backend().environment().time().monotonicNanos();
    }

    static boolean hasCode(Throwable failure, ErrorCode... codes) {
        return GrpcErrors.unwrap(failure) instanceof MillraceException known
                && List.of(codes).contains(known.code());
    }

    /** Translates a failure, with the codes that are specific to the request in place of the general ones. */
    public static ApiError error(Throwable failure, Map<ErrorCode, Errors> specific) {
        if (!KafkaErrors.isExpected(failure)) {
            LOG.error("An administrative Kafka request failed", failure);
        }
        Errors code = failure instanceof MillraceException known
                ? specific.getOrDefault(known.code(), KafkaErrors.of(failure))
                : KafkaErrors.of(failure);
        // Administrative clients do not know what to do about a partition's leader.
        return new ApiError(
                code == Errors.NOT_LEADER_OR_FOLLOWER ? Errors.REQUEST_TIMED_OUT : code, KafkaErrors.message(failure));
    }

    /** The items of a request by their keys, each once. */
    record Distinct<K, I>(Map<K, I> items, Set<K> repeated, Function<I, K> key) {
        static <K, I> Distinct<K, I> of(Iterable<I> all, Function<I, K> key) {
            Map<K, I> items = new LinkedHashMap<>();
            Set<K> repeated = new HashSet<>();
            for (I item : all) {
                if (items.putIfAbsent(key.apply(item), item) != null) {
                    repeated.add(key.apply(item));
                }
            }
            return new Distinct<>(items, repeated, key);
        }

        /** Rejects an item whose key the request has more than once, as Kafka does. */
        I once(I item) {
            if (repeated.contains(key.apply(item))) {
                throw new InvalidRequestException("The request names " + key.apply(item) + " more than once.");
            }
            return item;
        }
    }
}
