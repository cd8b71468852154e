package io.millrace.delivery.destination.splunk;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.error.ExponentialBackoff;
import io.millrace.delivery.format.Failure;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.Receipt;
import io.millrace.delivery.format.UndeliveredLine;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
import io.millrace.workers.http.EndpointException.Kind;
import io.millrace.workers.http.EndpointRequest;
import java.io.IOException;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

/** One attempt to get the records of a batch indexed. Not thread-safe. */
final class Attempt {

    /** The codes with which Splunk rejects the data of a request, whoever sends it. */
    private static final Set<Integer> DATA_ERRORS = Set.of(5, 6, 7, 12, 13, 15);

    /** The codes with which Splunk accepts a request. The later two add that its queues are nearly full. */
    private static final Set<Integer> SUCCESSES = Set.of(0, 24, 25);

    static final String ENABLE_ACKS = "enable indexer acknowledgement for the token, or accept the risk of lost records"
            + " with --splunk-acks optional";

    private static final int TOO_LARGE = 413;
    private static final ExponentialBackoff POLLS = ExponentialBackoff.ofMillis(100, 10_000);

    private final EndpointCalls calls;
    private final Channel channel;
    private final LongSupplier clock;
    private final int number;
    private final boolean acksOptional;

    private final Map<Long, List<Payload>> unacknowledged = new HashMap<>();
    private final List<Payload> left = new ArrayList<>();
    private final ObjectBytes rejected = new ObjectBytes();
    private String problem = "";

    Attempt(EndpointCalls calls, Channel channel, LongSupplier clock, int number, boolean acksOptional) {
        this.calls = calls;
        this.channel = channel;
        this.clock = clock;
        this.number = number;
        this.acksOptional = acksOptional;
    }

    /** Posts the records. A request that is rejected for its data is split until the responsible records are alone. */
    void post(Endpoint endpoint, List<Payload> payloads, ObjectBytes body, Duration timeout) {
        long deadline = clock.getAsLong() + timeout.toMillis();
        payloads.stream()
                .filter(it -> !it.problem().isEmpty())
                .forEach(it -> reject(it, "Splunk.InvalidDataFormat", it.problem()));
        Deque<List<Payload>> requests = new ArrayDeque<>();
        requests.add(payloads.stream().filter(it -> it.problem().isEmpty()).toList());
        try {
            while (!requests.isEmpty() && !requests.getFirst().isEmpty()) {
                if (clock.getAsLong() > deadline) {
                    throw new EndpointException(Kind.TIMEOUT, "finding the records that Splunk rejects takes too long");
                }
                List<List<Payload>> parts = postOnce(endpoint, requests.getFirst(), body);
                requests.removeFirst();
                for (int i = parts.size() - 1; i >= 0; i--) {
                    requests.addFirst(parts.get(i));
                }
            }
        } catch (EndpointException e) {
            problem = String.valueOf(e.getMessage());
            requests.forEach(left::addAll);
        }
    }

    /** Returns the parts that must be posted in place of this request. */
    private List<List<Payload>> postOnce(Endpoint endpoint, List<Payload> request, ObjectBytes body) {
        Channel.Response response = channel.post(calls, endpoint, slices(request, body));
        if (response.isOk()) {
            accepted(request, response);
            return List.of();
        }
        if (!DATA_ERRORS.contains(response.code()) && response.http().status() != TOO_LARGE) {
            throw response.http().refusal();
        }
        if (request.size() == 1) {
            reject(
                    request.get(0),
                    "Splunk.InvalidDataFormat",
                    String.valueOf(response.http().refusal().getMessage()));
            return List.of();
        }
        return split(request, response.json().path("invalid-event-number").asInt(-1));
    }

    /** An acknowledgment that is offered is always awaited, because Splunk stops serving a channel that never asks. */
    private void accepted(List<Payload> request, Channel.Response response) {
        JsonNode ackId = response.json().has("ackID")
                ? response.json().path("ackID")
                : response.json().path("ackId");
        if (ackId.asLong(-1) >= 0) {
            // An ID that is issued twice comes from a restarted or different indexer, so the earlier ones are void.
            if (unacknowledged.containsKey(ackId.asLong())) {
                giveUpWaiting("Splunk issued an acknowledgement ID twice; enable sticky sessions on its load balancer");
            }
            unacknowledged.put(ackId.asLong(), request);
        } else if (!SUCCESSES.contains(response.code())) {
            throw new EndpointException(
                    Kind.WRONG_ANSWER, "the response reports no success; is the URL that of an HTTP Event Collector?");
        } else if (!acksOptional) {
            // Every retry would add a copy, and none would ever be acknowledged.
            request.forEach(it -> reject(
                    it,
                    "Splunk.AcknowledgementsDisabled",
                    "Splunk received the record, but cannot confirm that it is indexed; " + ENABLE_ACKS));
        }
    }

    private static EndpointRequest.Body slices(List<Payload> request, ObjectBytes body) {
        return new EndpointRequest.Body(
                request.stream().mapToLong(Payload::length).sum(),
                () -> new SequenceInputStream(Collections.enumeration(request.stream()
                        .map(it -> body.open(it.offset(), it.length()))
                        .toList())));
    }

    /**
     * Isolates the record with the reported event and the one before it, because the number may count from 0 or 1, and
     * halves the rest. Without a number, it halves the request.
     */
    private static List<List<Payload>> split(List<Payload> request, int invalidEvent) {
        int suspect = -1;
        for (int events = 0; events <= invalidEvent && suspect < request.size() - 1; ) {
            events += request.get(++suspect).events();
        }
        List<List<Payload>> parts = new ArrayList<>();
        int from = 0;
        for (int to :
                new int[] {suspect - 1, suspect, suspect + 1, (suspect + 1 + request.size()) / 2, request.size()}) {
            if (to > from) {
                parts.add(request.subList(from, to));
                from = to;
            }
        }
        return parts;
    }

    /** Polls until every posted request is acknowledged or the timeout has passed. A failed poll is repeated. */
    void awaitAcks(Endpoint endpoint, Duration timeout) throws InterruptedException {
        long deadline = clock.getAsLong() + timeout.toMillis();
        long waited = 0;
        Duration pause = Duration.ZERO;
        while (!unacknowledged.isEmpty()) {
            pause = POLLS.next(pause);
            calls.pause(pause);
            waited += pause.toMillis();
            String advice = "check its indexers, and that a load balancer has sticky sessions";
            try {
                Channel.Response response = channel.queryAcks(calls, endpoint, unacknowledged.keySet());
                if (!response.isOk()) {
                    throw response.http().refusal();
                }
                JsonNode acks = response.json().path("acks");
                unacknowledged.keySet().removeIf(id -> acks.path(id.toString()).asBoolean());
            } catch (EndpointException e) {
                advice = String.valueOf(e.getMessage());
            }
            if (!unacknowledged.isEmpty() && (waited >= timeout.toMillis() || clock.getAsLong() >= deadline)) {
                giveUpWaiting(
                        "Splunk has not acknowledged the records within " + timeout.toSeconds() + " s; " + advice);
            }
        }
    }

    private void giveUpWaiting(String reason) {
        problem = reason;
        unacknowledged.values().forEach(left::addAll);
        unacknowledged.clear();
    }

    private void reject(Payload payload, String code, String message) {
        try {
            Failure failure = new Failure(number, code, message, clock.getAsLong());
            UndeliveredLine.write(
                    rejected,
                    failure,
                    payload.origin().arrivalMillis(),
                    payload.data(),
                    payload.origin().members());
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
    }

    Receipt receipt() {
        ObjectBytes lines = new ObjectBytes();
        left.stream().sorted(Comparator.comparingLong(Payload::offset)).forEach(it -> lines.write(it.line()));
        return new Receipt(lines, rejected, rejected.lines(), problem);
    }
}
