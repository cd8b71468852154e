package io.millrace.delivery.shard;

import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.retry.ErrorListing;
import io.millrace.delivery.retry.ErrorRetry;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.api.v1.DeliveryError;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Violation;
import io.millrace.workers.http.EndpointException;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The runs of {@code retry-errors} in a {@link DeliveryWorld}. */
final class RetryRuns {

    private final DeliveryWorld world;

    /** The error files of which a run has reported that nothing is left. */
    private final Set<String> finished = new TreeSet<>();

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
                    next = retry.next("s", next.get().object());
                }
            } catch (ObjectStoreException | TableException | EndpointException e) {
                world.run.note("fails: " + e.getMessage());
            }
        });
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
        ErrorSource source = new ErrorSource("s", world.cluster.createdMillis());
        for (DeliveryError error : ErrorListing.of(
                        world.bucket.sink("lake"), world.target(), source, new TestSafeguards())
                .getErrorsList()) {
            if (finished.contains(error.getObject())) {
                world.run.violate(Violation.IN_BOTH_OUTPUTS, "a finished file is listed with " + error);
            }
        }
    }

    /** Returns what the runs have reported, for a milestone. */
    String state() {
        return finished.toString();
    }
}
