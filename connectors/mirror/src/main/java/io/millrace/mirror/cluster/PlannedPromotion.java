package io.millrace.mirror.cluster;

import io.millrace.mirror.Parallel;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Moves the writer of a mirror's streams to this cluster without losing a record. The source is read-only before the copy
 * becomes writable, and a run that was interrupted at any point can be repeated. One thread.
 */
public final class PlannedPromotion {
    private final Mirror mirror;
    private final Waits waits;
    private final boolean selected;
    private final boolean leavesBehind;

    /**
     * What a promotion has done.
     *
     * @param streams the names of the streams that it has promoted
     * @param leftBehind the queues, deliveries and functions that stay at the source, such as "queue mail"
     */
    public record Result(List<String> streams, List<String> leftBehind) {}

    /**
     * Prepares a promotion.
     *
     * @param selected whether the operator has selected the streams, which must then all have a copy. Otherwise the mirror may
     *     be meant to cover only a part of the source, and the streams that stay behind are only named.
     * @param leavesBehind whether the operator accepts that queues, deliveries and functions stay at the source
     */
    public PlannedPromotion(Mirror mirror, boolean selected, boolean leavesBehind) {
        this.leavesBehind = leavesBehind;
        this.selected = selected;
        this.mirror = mirror;
        waits = new Waits(mirror.destination.calls(), mirror.context.notices());
    }

    /**
     * Promotes the streams.
     *
     * @throws MirrorException if a stream cannot be promoted
     */
    public Result run() {
        List<String> streams = mirror.destination.streamsOf(mirror.settings.name(), mirror.settings.streams());
        if (selected) {
            reportUncopied("Nothing was promoted.");
        }
        List<String> leftBehind = leftBehind(streams, "Nothing was promoted.");
        // Whatever can fail is tried while the source still accepts records.
        streams.forEach(stream -> check(mirror.original(stream), mirror.destination.find(stream)));
        List<StreamState> copies = copies(copy(streams, "has caught up", StreamCopy.Step::isCaughtUp));
        require(() -> mirror.copySchemas(copies, true));
        require(() -> tryPositions(streams, copies));
        for (StreamState copy : copies) {
            waits.demote(
                    mirror.source,
                    copy.layout(),
                    mirror.settings.name(),
                    copy.layout().getClusterId());
            mirror.context
                    .notices()
                    .accept("Stream " + copy.name()
                            + " is read-only at the source. If this command fails, run it again.");
        }
        List<StreamState> complete = copies(copy(
                streams,
                "is complete, and its open transactions have ended",
                step -> !step.source().layout().getSuccessor().isEmpty() && step.isEqual()));
        require(() -> mirror.copyLastPositions(complete));
        require(() -> mirror.copySchemas(complete, false));
        complete.forEach(copy -> mirror.destination.promote(copy.layout(), copy.ends(), 0));
        streams.forEach(stream -> waits.untilReady(mirror.destination, stream));
        reportUncopied("They are not promoted, and stay writable at the source.");
        if (!leavesBehind) {
            leftBehind = leftBehind(streams, "They were created during the promotion, which is complete.");
        }
        return new Result(streams, leftBehind);
    }

    /** Returns what stays at the source, and throws unless the operator accepts that. */
    private List<String> leftBehind(List<String> streams, String outcome) {
        List<String> left = streams.isEmpty() ? List.of() : LeftBehind.of(mirror, Set.copyOf(streams));
        if (!left.isEmpty() && !leavesBehind) {
            throw new MirrorException("A mirror does not copy these, so they stay at the source: "
                    + String.join(", ", left) + ". " + outcome
                    + " Create the readers of the streams in this cluster, and drain and delete the standalone queues and the tables,"
                    + " or accept this with --leave-behind.");
        }
        return left;
    }

    /** The promotion does not take such streams along, because they may have been left out of the mirror on purpose. */
    private void reportUncopied(String outcome) {
        List<String> uncopied = mirror.uncopied();
        if (!uncopied.isEmpty()) {
            String text = "The source has streams of which this cluster has no copy: "
                    + String.join(", ", uncopied) + ". " + outcome + " Copy them with 'millrace mirror run "
                    + mirror.settings.name() + " --once' and promote again, or leave them out with --streams.";
            if (selected) {
                throw new MirrorException(text);
            }
            mirror.context.notices().accept("warning: " + text);
        }
    }

    /** A forced promotion may follow an interrupted run, so even these positions must not be ahead of an open transaction. */
    private Map<String, String> tryPositions(List<String> streams, List<StreamState> copies) {
        HeldPositions held = mirror.readPositions(copies);
        List<String> obstacles = copies.isEmpty() ? List.of() : held.positions().obstacles(copies);
        if (!obstacles.isEmpty()) {
            throw new MirrorException(String.join(" ", obstacles) + " Nothing was promoted.");
        }
        List<StreamCopy.Step> steps =
                held.positions().isEmpty() ? List.of() : copy(streams, "has caught up", StreamCopy.Step::isCaughtUp);
        return steps.stream().anyMatch(held::waitsFor) ? Map.of() : mirror.store(held, copies(steps), remark -> {});
    }

    private static List<StreamState> copies(List<StreamCopy.Step> steps) {
        return steps.stream().map(StreamCopy.Step::copy).toList();
    }

    private List<StreamCopy.Step> copy(List<String> streams, String goal, Predicate<StreamCopy.Step> done) {
        return Parallel.map(
                streams,
                mirror.context.streams(),
                stream -> waits.until("stream " + stream + " " + goal, () -> {
                    Optional<StreamLayout> copy = mirror.destination.find(stream);
                    StreamLayout original = mirror.original(stream);
                    check(original, copy);
                    return mirror.step(original, copy).filter(done);
                }));
    }

    private void check(StreamLayout original, Optional<StreamLayout> copy) {
        boolean isWriter = original.getOwner().isEmpty()
                || copy.filter(it -> it.getClusterId().equals(original.getSuccessor()))
                        .isPresent();
        if (!mirror.follows(original, copy) || !isWriter) {
            throw new MirrorException("The source is not the writer of stream " + original.getStreamName()
                    + ". Give --from the cluster that is, or finish the promotion that was begun.");
        }
    }

    /** @param copying returns its problems, by stream */
    private void require(Supplier<Map<String, String>> copying) {
        Map<String, String> problems =
                waits.until("the positions and schemas are copied", () -> Optional.of(copying.get()));
        if (!problems.isEmpty()) {
            throw new MirrorException(String.join(" ", new TreeSet<>(problems.values())));
        }
    }
}
