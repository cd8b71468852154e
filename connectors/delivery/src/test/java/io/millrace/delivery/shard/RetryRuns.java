package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.retry.ErrorListing;
import io.millrace.delivery.retry.ErrorRetry;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.api.v1.DeliveryError;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Violation;
import io.millrace.workers.http.EndpointException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The runs of {@code retry-errors} in a {@link DeliveryWorld}. */
final class RetryRuns {

    private final DeliveryWorld world;

    /** The error files of which a run has reported that nothing is left. */
    private final Set<String> finished = new TreeSet<>();

    /** The error files for which the last run has told the user to delete the receipts. */
    private final Set<String> refused = new TreeSet<>();

    /** The records whose receipts the user has deleted, each of which may arrive once more. */
    private final List<Integer> retriedAgain = new ArrayList<>();

    /** The sequence numbers of the erased records. */
    private final Set<String> erased = new TreeSet<>();

    RetryRuns(DeliveryWorld world) {
        this.world = world;
    }

    /** Lets a run begin at any gate at which it would find a file. */
    void offer() {
        world.run.offer(Event.RETRY_ERRORS, 2, world.bucket::hasErrorFiles, this::retry);
    }

    /** Runs the command once, after the cause of the errors has been repaired. */
    void retry() {
        world.steps.repair();
        refused.clear();
        if (!world.bucket.hasErrorFiles()) {
            return;
        }
        world.run.start("retry", () -> {
            DeliveryParts parts = world.parts(world.target().once(), Runnable::run, Overlap.NONE);
            ErrorRetry retry = new ErrorRetry(parts, world.table(parts), world.cluster.createdMillis());
            try {
                Optional<ErrorRetry.Outcome> next = retry.next("s", "");
                while (next.isPresent()) {
                    world.run.note("reports " + next.get());
                    if (next.get().left() == 0) {
                        finished.add(next.get().object());
                    }
                    if (next.get().reason().contains("delete the objects in")) {
                        refused.add(next.get().object());
                    }
                    next = retry.next("s", next.get().object());
                }
            } catch (ObjectStoreException | TableException | EndpointException e) {
                world.run.note("fails: " + e.getMessage());
            }
        });
    }

    /** Does what the last run has asked for. */
    void deleteRefusedReceipts() {
        for (String file : refused) {
            world.run.note("the user deletes the receipts of " + file);
            retriedAgain.addAll(world.bucket.deleteReceipts(file));
        }
    }

    List<Integer> withoutAcceptedRepeats(List<Integer> arrived) {
        List<Integer> rest = new ArrayList<>(arrived);
        for (Integer record : retriedAgain) {
            if (Collections.frequency(rest, record) > 1) {
                rest.remove(record);
            }
        }
        return rest;
    }

    void erased(List<ConsumerRecord> records) {
        records.forEach(it -> erased.add(it.sequenceNumber().toString()));
        checkErased();
    }

    /** Checks that the console lists no erased record. */
    void checkErased() {
        if (!erased.isEmpty()) {
            world.run.calmly(() -> listing().stream()
                    .filter(it -> erased.contains(it.getSequenceNumber()))
                    .forEach(it -> world.run.violate(Violation.FALSE_REPORT, "an erased record is listed as " + it)));
        }
    }

    private List<DeliveryError> listing() {
        ErrorSource source = new ErrorSource("s", world.cluster.createdMillis());
        return ErrorListing.of(world.bucket.sink("lake"), world.target(), source, world.safeguards)
                .getErrorsList();
    }

    /** Notes that the restored cluster may fail for other records of a range. */
    void restored() {
        finished.clear();
    }

    /** Checks that the console lists no error that a run has reported as delivered, whoever has woken up since. */
    void checkListing() {
        if (finished.isEmpty() || !world.bucket.hasErrorFiles()) {
            return;
        }
        for (DeliveryError error : listing()) {
            if (finished.contains(error.getObject())) {
                world.run.violate(Violation.IN_BOTH_OUTPUTS, "a finished file is listed with " + error);
            }
        }
    }

    /** Returns what the runs have reported, for a milestone. */
    String state() {
        return finished + " " + erased;
    }
}
