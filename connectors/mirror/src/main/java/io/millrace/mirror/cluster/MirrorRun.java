package io.millrace.mirror.cluster;

import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Parallel;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.ReportMirrorRequest;
import io.millrace.proto.api.v1.StreamLayout;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Copies the streams of a mirror in rounds, and reports their lag. A stream that fails does not stop the others. One thread. */
public final class MirrorRun {
    private static final Duration IDLE_PAUSE = Duration.ofMillis(500);
    private static final long SYNCHRONIZE_NANOS = Duration.ofSeconds(5).toNanos();

    /** After this time, a transaction for which the positions wait is reported. It is the default timeout of Kafka's producers. */
    private static final Duration MAX_HOLD = Duration.ofMinutes(1);

    private static final String BEHIND_A_TRANSACTION =
            "An open transaction keeps its later records from being copied, and the positions of all consumers wait for those."
                    + " 'millrace transaction list' shows it at the source.";

    /**
     * The result of a round.
     *
     * @param streams the number of streams that this cluster follows
     * @param caughtUp whether all streams without a problem have caught up
     * @param problems what has stalled streams, by name
     */
    public record Round(int streams, boolean caughtUp, boolean advanced, Map<String, String> problems) {}

    /** @param lasting whether the problem stays until somebody acts */
    private record Outcome(String stream, Optional<StreamCopy.Step> step, String problem, boolean lasting) {}

    private final Mirror mirror;
    private Map<String, String> problems = Map.of();
    private Map<String, String> positionProblems = Map.of();
    private Map<String, String> schemaProblems = Map.of();
    private @Nullable HeldPositions held;

    /** The streams for which the held positions waited in the last round. */
    private Set<String> awaited = Set.of();

    private Set<String> remarks = Set.of();
    private Set<String> followed = Set.of();
    private long synchronizedNanos;

    public MirrorRun(Mirror mirror) {
        this.mirror = mirror;
        synchronizedNanos = mirror.context.time().monotonicNanos() - SYNCHRONIZE_NANOS;
    }

    /** Copies until the thread is interrupted. */
    public void follow() {
        String failure = "";
        while (!Thread.currentThread().isInterrupted()) {
            boolean busy = false;
            try {
                Round round = round(false);
                busy = round.advanced() && !round.caughtUp();
                failure = "";
            } catch (MillraceException e) {
                if (!failure.equals(e.code().name())) {
                    failure = e.code().name();
                    notice("The mirror is stalled, and keeps trying: " + e.getMessage());
                }
            }
            if (!busy) {
                mirror.destination.calls().pause(IDLE_PAUSE);
            }
        }
    }

    /** Copies until each stream has caught up or has a problem, then copies the positions, and waits for the erasures. */
    public Round catchUp() {
        while (true) {
            boolean wasHeld = held != null;
            Round round = round(true);
            if (held == null
                    ? wasHeld || round.caughtUp()
                    : round.problems().keySet().containsAll(awaited) && wasHeld) {
                followed.stream()
                        .filter(stream -> !round.problems().containsKey(stream))
                        .forEach(this::awaitErasures);
                return round;
            }
            if (!round.advanced()) {
                mirror.destination.calls().pause(Waits.PAUSE);
            }
        }
    }

    /** An erasure at the source waits until it hears that the copy has applied it, which needs the records that it covers. */
    private void awaitErasures(String stream) {
        var unused = new Waits(mirror.destination.calls(), this::notice)
                .until(
                        "the servers have applied the erasures of stream " + stream
                                + ", whose failures 'millrace cluster status' shows",
                        () -> {
                            StreamLayout original = mirror.original(stream);
                            Optional<StreamLayout> copy = mirror.destination.find(stream);
                            if (copy.isEmpty()
                                    || !mirror.follows(original, copy)
                                    || mirror.erasures.follow(original, copy.get())) {
                                return Optional.of(stream);
                            }
                            var unusedStep = mirror.step(original, copy);
                            return Optional.empty();
                        });
    }

    /**
     * Takes one step for each stream.
     *
     * @param last whether positions are copied once the streams have caught up, instead of every few seconds
     * @throws MillraceException if a cluster cannot list its streams
     */
    public Round round(boolean last) {
        List<Outcome> outcomes = Parallel.map(streams(), mirror.context.streams(), this::step).stream()
                .flatMap(Optional::stream)
                .toList();
        List<StreamCopy.Step> steps =
                outcomes.stream().flatMap(outcome -> outcome.step().stream()).toList();
        boolean caughtUp = outcomes.stream()
                .allMatch(outcome -> outcome.step()
                        .map(StreamCopy.Step::isCaughtUp)
                        .orElse(!outcome.problem().isEmpty()));
        // Once a source is demoted, the promotion stores the final positions, and nothing may overwrite them.
        List<StreamState> copies = steps.stream()
                .filter(step -> step.source().layout().getSuccessor().isEmpty())
                .map(StreamCopy.Step::copy)
                .toList();
        boolean isDue = last
                ? caughtUp && held == null
                : mirror.context.time().monotonicNanos() - synchronizedNanos >= SYNCHRONIZE_NANOS;
        if (held != null) {
            release(held, outcomes, copies);
        }
        if (isDue) {
            synchronize(copies);
        }
        Map<String, String> now = new TreeMap<>();
        for (Outcome outcome : outcomes) {
            String stream = outcome.stream();
            String problem = problem(outcome);
            if (!problem.isEmpty()) {
                now.put(stream, problem);
                if (last && awaited.contains(stream)) {
                    var unused = report(outcome);
                }
            }
            if (!followed.contains(stream) || !problem.equals(problems.getOrDefault(stream, ""))) {
                notice("Stream " + stream + (problem.isEmpty() ? " follows its source." : " is stalled: " + problem));
            }
        }
        problems = now;
        followed = outcomes.stream().map(Outcome::stream).collect(Collectors.toSet());
        return new Round(outcomes.size(), caughtUp, steps.stream().anyMatch(StreamCopy.Step::advanced), now);
    }

    private NavigableSet<String> streams() {
        List<String> known = mirror.destination.streamsOf(mirror.settings.name(), mirror.settings.streams());
        try {
            NavigableSet<String> names = mirror.source.streams(mirror.settings.streams());
            known.stream()
                    .filter(name -> !names.contains(name)
                            && mirror.destination
                                    .find(name)
                                    .filter(copy -> !copy.getOwner().isEmpty())
                                    .isPresent())
                    .forEach(names::add);
            return names;
        } catch (MillraceException e) {
            known.forEach(stream -> report(
                    new Outcome(stream, Optional.empty(), "The source cannot be read: " + e.getMessage(), false)));
            throw e;
        }
    }

    private Optional<Outcome> step(String stream) {
        Outcome outcome;
        try {
            Optional<StreamLayout> copy = mirror.destination.find(stream);
            StreamLayout original = mirror.original(stream);
            if (!mirror.follows(original, copy)) {
                // No cluster writes these two kinds, so there is no better source to name.
                if (copy.isEmpty()
                        && !Set.of(MirrorStreams.RESTORE_OWNER, Rejoin.OWNER).contains(original.getOwner())) {
                    throw new MirrorException(
                            "At the source, it is a read-only copy that belongs to " + original.getOwner()
                                    + ". Give --from the cluster that writes it, or exclude it with --streams. If it was deleted here on"
                                    + " purpose, delete that copy too.");
                }
                if (copy.map(StreamLayout::getSuccessor).orElse("").isEmpty()) {
                    return Optional.empty();
                }
                throw new MirrorException("It is read-only until 'millrace mirror promote " + mirror.settings.name()
                        + "' has finished in the other cluster.");
            }
            outcome = new Outcome(stream, mirror.step(original, copy), "", false);
        } catch (MillraceException | MirrorException e) {
            boolean passing = e instanceof MillraceException failure && ClusterCalls.isTransient(failure);
            outcome = new Outcome(stream, Optional.empty(), String.valueOf(e.getMessage()), !passing);
        }
        return Optional.of(report(outcome));
    }

    /** Copies the schemas, and reads the positions unless earlier ones still wait. */
    private void synchronize(List<StreamState> copies) {
        schemaProblems = attempt("Schemas", copies, () -> mirror.copySchemas(copies, false));
        if (copies.isEmpty()) {
            positionProblems = Map.of();
        } else if (held == null) {
            positionProblems = attempt("Positions", copies, () -> {
                held = mirror.readPositions(copies);
                return positionProblems;
            });
        } else {
            // Positions can wait for hours, during which this cluster's consumers come and go.
            positionProblems = attempt("Positions", copies, () -> {
                OwnGroups.observe(mirror.destination, mirror.settings.kclStreams(), StreamState.layouts(copies));
                return positionProblems;
            });
        }
        synchronizedNanos = mirror.context.time().monotonicNanos();
    }

    /** Stores positions that were read before this round, if they wait for no stream. */
    private void release(HeldPositions positions, List<Outcome> outcomes, List<StreamState> copies) {
        // A stream that only an operator can continue must not stop all positions. Its status shows what it lacks.
        awaited = outcomes.stream()
                .filter(outcome -> !positions.positions().isEmpty()
                        && outcome.step().map(positions::waitsFor).orElse(!outcome.lasting()))
                .map(Outcome::stream)
                .collect(Collectors.toSet());
        if (awaited.isEmpty()) {
            held = null;
            Set<String> now = new TreeSet<>();
            positionProblems = attempt("Positions", copies, () -> mirror.store(positions, copies, now::add));
            now.stream().filter(remark -> !remarks.contains(remark)).forEach(this::notice);
            remarks = now;
        } else if (heldFor().compareTo(MAX_HOLD) >= 0) {
            positionProblems = outcomes.stream()
                    .filter(outcome -> awaited.contains(outcome.stream())
                            && outcome.step()
                                    .filter(StreamCopy.Step::isCaughtUp)
                                    .isPresent())
                    .collect(Collectors.toMap(Outcome::stream, any -> BEHIND_A_TRANSACTION));
        }
    }

    private Duration heldFor() {
        HeldPositions positions = held;
        return Duration.ofNanos(positions == null ? 0 : mirror.context.time().monotonicNanos() - positions.readNanos());
    }

    private static Map<String, String> attempt(
            String what, List<StreamState> copies, Supplier<Map<String, String>> copying) {
        try {
            return copying.get();
        } catch (MillraceException e) {
            return copies.stream()
                    .collect(Collectors.toMap(StreamState::name, any -> what + " cannot be copied: " + e.getMessage()));
        }
    }

    private String problem(Outcome outcome) {
        return outcome.problem().isEmpty()
                ? positionProblems.getOrDefault(outcome.stream(), schemaProblems.getOrDefault(outcome.stream(), ""))
                : outcome.problem();
    }

    /** Returns the outcome, which has a problem if the report has failed. */
    private Outcome report(Outcome outcome) {
        ReportMirrorRequest.Builder report = ReportMirrorRequest.newBuilder()
                .setStreamName(outcome.stream())
                .setMirrorName(mirror.settings.name().value())
                .setProblem(problem(outcome))
                .setDelayedChange(mirror.delay.pendingChange(outcome.stream()));
        long heldMillis = awaited.contains(outcome.stream()) ? heldFor().toMillis() : 0;
        outcome.step()
                .ifPresent(step -> report.setLagMillis(
                        Math.max(heldMillis, mirror.context.time().wallMillis() - step.completeMillis())));
        try {
            mirror.destination.calls().call(MirrorStreamServiceGrpc.getReportMirrorMethod(), report.build());
            return outcome;
        } catch (MillraceException e) {
            return outcome.problem().isEmpty()
                    ? new Outcome(outcome.stream(), outcome.step(), String.valueOf(e.getMessage()), false)
                    : outcome;
        }
    }

    private void notice(String text) {
        mirror.context.notices().accept(text);
    }
}
