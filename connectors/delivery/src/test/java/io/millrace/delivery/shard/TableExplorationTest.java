package io.millrace.delivery.shard;

import io.millrace.delivery.destination.iceberg.IcebergDestination;
import io.millrace.delivery.shard.DeliveryWorld.Step;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Exploration;
import io.millrace.testkit.explore.ExplorationTest;
import io.millrace.testkit.explore.PlantedBug;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.World;
import java.util.Set;

/** Explores deliveries to Iceberg tables and to a warehouse. */
class TableExplorationTest extends ExplorationTest {

    enum Worlds implements World {
        ICEBERG,
        ICEBERG_AFTER_RESTORE,
        RESTORED_CATALOG,
        RESTORED_CATALOG_WITHOUT_MERGES,
        KEYED,
        KEYED_VERSION_3,
        WAREHOUSE;

        @Override
        public void play(Run run) {
            switch (this) {
                case ICEBERG -> new DeliveryWorld(run, new ModelLake(run), Step.DECODER).play();
                case ICEBERG_AFTER_RESTORE -> new DeliveryWorld(run, new ModelLake(run), Step.NONE).playAfterRestore(0);
                case RESTORED_CATALOG -> new RestoredCatalogWorld(run, true).play();
                case RESTORED_CATALOG_WITHOUT_MERGES -> new RestoredCatalogWorld(run, false).play();
                case KEYED -> new DeliveryWorld(run, new ModelLake(run, true, 2), Step.DECODER, Set.of(1)).play();
                case KEYED_VERSION_3 ->
                    new DeliveryWorld(run, new ModelLake(run, true, 3), Step.NONE).playAfterRestore(2);
                case WAREHOUSE -> new DeliveryWorld(run, new ModelWarehouse(run), Step.FUNCTION).play();
            }
        }
    }

    /** A holder wakes up after its records have been delivered and merged. A third one follows a restore and a split. */
    private static final String ALL_EVENTS = "holder1: commit #1=freeze; holder2: commit #1=lose-response;"
            + " round 0 #1=file-operation:merge; round 0 #2=file-operation; round 0 #3=resume; round 0 #4=restore;"
            + " round 0 #5=reshard; round 1 #1=file-operation:merge";

    private static final String[] THEIR_EFFECTS = {
        "holder2: commits with status 200",
        "merger1: merges files",
        "cleaner1: deletes",
        "holder1: commits with status 409",
        "holder3: commits with status 200"
    };

    @Override
    protected Exploration exploration() {
        return new Exploration(
                        TableWriter.class,
                        iceberg("IcebergSink"),
                        iceberg("Upsert"),
                        iceberg("Compaction"),
                        RangeLoader.class)
                .world(Worlds.ICEBERG, 0, 20)
                .world(Worlds.ICEBERG_AFTER_RESTORE, 0, 15)
                .world(Worlds.RESTORED_CATALOG, 0, 3)
                .world(Worlds.RESTORED_CATALOG_WITHOUT_MERGES, 0, 3)
                .world(Worlds.KEYED, 0, 20)
                .world(Worlds.KEYED_VERSION_3, 0, 15)
                .world(Worlds.WAREHOUSE, 1, 200)
                .replays(
                        Worlds.ICEBERG,
                        "holder1: take #2=cut; holder1: take #3=cut; retry1: read #4=recreate; retry1: read #15=freeze")
                .replays(Worlds.RESTORED_CATALOG, "idle #1=restore:older", "restores the later state")
                .replays(Worlds.RESTORED_CATALOG_WITHOUT_MERGES, "idle #5=restore:newer", "restores the later state")
                .replays(Worlds.KEYED, ALL_EVENTS, THEIR_EFFECTS)
                .replays(Worlds.KEYED_VERSION_3, ALL_EVENTS, THEIR_EFFECTS)
                .lacks("A store and a catalog sync before they answer.", Event.POWER_LOSS)
                .finds(PlantedBug.in(
                                Worlds.WAREHOUSE,
                                "a former holder writes errors for records that its successor has loaded")
                        .replacing(RangeStager.class, "if (!range.mayDifferBetweenHolders()) {", "if (true) {"))
                .finds(PlantedBug.in(Worlds.RESTORED_CATALOG, "the cleanup deletes the files of lost commits")
                        .replacing(TableWriter.class, "if (isTableWhole()) {", "if (true) {"))
                .finds(PlantedBug.in(
                                Worlds.RESTORED_CATALOG_WITHOUT_MERGES,
                                "the cleanup relies on a comparison from before the loss")
                        .replacing(TableWriter.class, "shard.lease.continuity().refresh()", "{}"))
                .finds(PlantedBug.in(Worlds.KEYED_VERSION_3, "a merge copies the deleted rows")
                        .replacing(
                                iceberg("Merge"),
                                "BitSet deleted = new DeleteFiles(files).read(input);",
                                "BitSet deleted = new BitSet();")
                        .replacing(iceberg("Merge"), "translated.set(next++, deleted.get(position));", "next++;"))
                .finds(PlantedBug.in(Worlds.ICEBERG_AFTER_RESTORE, "the gap of a restore counts as delivered")
                        .replacing(
                                iceberg("ShardProgress"), "? offset : first, record);", "? first : first, record);"));
    }

    private static Class<?> iceberg(String name) {
        return Class.forName(
                IcebergDestination.class.getModule(), IcebergDestination.class.getPackageName() + "." + name);
    }
}
