package io.millrace.delivery.shard;

import io.millrace.delivery.retry.ErrorListing;
import io.millrace.delivery.retry.ErrorRetry;
import io.millrace.delivery.retry.RangeRetry;
import io.millrace.delivery.retry.RetryLease;
import io.millrace.delivery.shard.DeliveryWorld.Step;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Exploration;
import io.millrace.testkit.explore.ExplorationTest;
import io.millrace.testkit.explore.PlantedBug;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.World;

/** Explores deliveries to files, HTTP endpoints and search indexes. */
class DeliveryExplorationTest extends ExplorationTest {

    enum Worlds implements World {
        FILES,
        FILES_AFTER_RESTORE,
        DECODED_FILES,
        PARTITIONED_FILES,
        HTTP,
        DECODED_HTTP,
        TRANSFORMED_HTTP,
        TRANSFORMED_SEARCH,
        HTTP_THEN_FILES,
        FILES_THEN_HTTP,
        ERASED_ERRORS;

        @Override
        public void play(Run run) {
            switch (this) {
                case FILES -> new DeliveryWorld(run, new ModelFiles(false), Step.NONE).play();
                case FILES_AFTER_RESTORE ->
                    new DeliveryWorld(run, new ModelFiles(false), Step.NONE).playAfterRestore(0);
                case DECODED_FILES -> new DeliveryWorld(run, new ModelFiles(false), Step.DECODER).play();
                case PARTITIONED_FILES -> new DeliveryWorld(run, new ModelFiles(true), Step.FUNCTION).play();
                case HTTP -> new DeliveryWorld(run, new ModelEndpoint(run, true), Step.NONE).play();
                case DECODED_HTTP -> new DeliveryWorld(run, new ModelEndpoint(run, false), Step.DECODER).play();
                case TRANSFORMED_HTTP -> new DeliveryWorld(run, new ModelEndpoint(run, true), Step.FUNCTION).play();
                case TRANSFORMED_SEARCH -> new DeliveryWorld(run, new ModelIndex(run), Step.FUNCTION).play();
                case HTTP_THEN_FILES, FILES_THEN_HTTP ->
                    new DeliveryWorld(
                                    run,
                                    new ModelSuccession(new ModelEndpoint(run, false), this == FILES_THEN_HTTP),
                                    Step.FUNCTION)
                            .withSuccessor()
                            .play();
                case ERASED_ERRORS ->
                    new DeliveryWorld(run, new ModelFiles(false), Step.DECODER)
                            .withErasure()
                            .play();
            }
        }
    }

    @Override
    protected Exploration exploration() {
        return new Exploration(
                        ShardDelivery.class,
                        RangeCommitter.class,
                        RangeStager.class,
                        RangeWriter.class,
                        RequestWriter.class,
                        Overlap.class,
                        ErrorRetry.class,
                        RangeRetry.class,
                        RetryLease.class)
                .world(Worlds.FILES, 2, 0)
                .world(Worlds.FILES_AFTER_RESTORE, 1, 200)
                .world(Worlds.DECODED_FILES, 1, 300)
                .world(Worlds.PARTITIONED_FILES, 1, 300)
                .world(Worlds.HTTP, 1, 500)
                .world(Worlds.DECODED_HTTP, 1, 300)
                .world(Worlds.TRANSFORMED_HTTP, 1, 300)
                .world(Worlds.TRANSFORMED_SEARCH, 1, 100)
                .world(Worlds.HTTP_THEN_FILES, 1, 0)
                .world(Worlds.FILES_THEN_HTTP, 1, 0)
                .world(Worlds.ERASED_ERRORS, 0, 100)
                .replays(Worlds.HTTP_THEN_FILES, "retry1: post #1=crash", "another kind", "deletes the receipts")
                .replays(
                        Worlds.FILES_THEN_HTTP,
                        "retry1: write #4=lose-response",
                        "another kind",
                        "deletes the receipts")
                .lacks("A store syncs an object before it answers.", Event.POWER_LOSS)
                .lacks("No other program changes a delivery's objects.", Event.FILE_OPERATION)
                .finds(PlantedBug.in(Worlds.TRANSFORMED_HTTP, "a retry whose response is lost gets a new request ID")
                        .replacing(
                                RetriedRange.class,
                                "StagedRange.request(id, range.records())",
                                "StagedRange.request(origin(file, records), range.records())"))
                .finds(PlantedBug.in(
                                Worlds.DECODED_FILES, "a retried error file that a holder puts back is retried again")
                        .replacing(
                                RetryLease.class,
                                "names.subList(0, names.indexOf(last))",
                                "names.subList(0, names.indexOf(last) + (isDone(last) ? 1 : 0))"))
                .finds(PlantedBug.in(Worlds.DECODED_FILES, "a retry that has lost its lease writes its own files")
                        .replacing(
                                RangeRetry.class,
                                "if (!lease.prepare(staged)) {",
                                "if (!lease.prepare(staged) && false) {"))
                .finds(PlantedBug.in(Worlds.DECODED_FILES, "a frozen holder writes its own outcome")
                        .replacing(RangeStager.class, "if (!range.mayDifferBetweenHolders()) {", "if (true) {"))
                .finds(PlantedBug.in(Worlds.FILES, "the rest of an expired range replaces its whole file")
                        .replacing(
                                RangeCommitter.class,
                                "writer.store(range, expired > 0);",
                                "writer.store(range, false);"))
                .finds(PlantedBug.in(Worlds.FILES, "a file that a frozen holder has finished is given up")
                        .replacing(RangeCommitter.class, " && !range.plan().mayBeWrittenDirectly()", ""))
                .finds(PlantedBug.in(Worlds.FILES, "a restored cluster uses the lost one's names")
                        .replacing(
                                ShardDelivery.class,
                                "target.plan(entry.record(), random.nextLong())",
                                "target.plan(entry.record(), 0)"))
                .finds(PlantedBug.in(Worlds.TRANSFORMED_SEARCH, "a transformed bulk request is not staged")
                        .replacing(RangeCommitter.class, "Recipient::tracksDeadLetters", "it -> !it.isAllOrNothing()"))
                .finds(dropsStagedRetry(Worlds.HTTP_THEN_FILES, "a later delivery to files drops a staged request"))
                .finds(dropsStagedRetry(Worlds.FILES_THEN_HTTP, "a later delivery to an endpoint drops staged files"))
                .finds(PlantedBug.in(Worlds.ERASED_ERRORS, "erased records are listed among the errors")
                        .replacing(
                                ErrorListing.class,
                                "ErrorEraser.withoutErased(open, Compression.NONE, safeguards)",
                                "open"))
                .finds(PlantedBug.in(Worlds.DECODED_HTTP, "a decoded request is not staged")
                        .replacing(
                                RangeCommitter.class,
                                "RecordStep.canVary(range.plan().steps())",
                                "range.isUnsorted()"));
    }

    private static PlantedBug dropsStagedRetry(Worlds world, String name) {
        return PlantedBug.in(world, name)
                .replacing(ErrorRetry.class, "!receipt.staged().stream().allMatch(this::canPublish)", "false");
    }
}
