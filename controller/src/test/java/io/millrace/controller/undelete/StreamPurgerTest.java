package io.millrace.controller.undelete;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeReport;
import io.millrace.controller.placement.MoveSpace;
import io.millrace.controller.status.Finding;
import io.millrace.controller.undelete.command.UndeleteCommands;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A disk ends the period of a deleted stream only if writes are at risk and the purge helps. */
class StreamPurgerTest {

    private static final long DISK_BYTES = 1_000_000;

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final World world = World.withGroups();
    private final Map<Long, Long> bytesOfShards = new HashMap<>();
    private final MoveSpace.Sizes sizes = (group, uid) ->
            bytesOfShards.containsKey(uid) ? OptionalLong.of(bytesOfShards.get(uid)) : OptionalLong.empty();
    private final StreamPurger purger = new StreamPurger(
            new PurgePolicy(Optional.of(Duration.ofDays(36_500)), () -> 0.85),
            world.image().nodes().keySet(),
            command -> CompletableFuture.completedFuture(world.accept(command)),
            groups -> CompletableFuture.completedFuture(sizes),
            env.time());
    private Liveness heard = Liveness.startingAt(
            env.time().monotonicNanos(), Duration.ofSeconds(5).toNanos());

    @Test
    void aDiskThatTheClusterCanDoWithoutPurgesNothing() {
        delete("a", 10);
        run(600, 0.83, 0.21, 0.21);
        run(600, 0.95, 0.21, 0.21);
        assertThat(kept()).containsExactly("a");

        run(65, 0.95, 0.9, 0.21);
        assertThat(kept()).isEmpty();
        assertThat(purger.findings(world.image())).extracting(Finding::kind).contains(Finding.Kind.EARLY_PURGE);
    }

    @Test
    void shortPeaksPurgeNothing() {
        delete("a", 10);
        for (int peak = 0; peak < 3; peak++) {
            run(55, 0.95, 0.95, 0.95);
            run(235, 0.83, 0.83, 0.83);
            run(1, 0.81, 0.81, 0.81);
        }
        assertThat(kept()).containsExactly("a");

        run(305, 0.83, 0.83, 0.83);
        assertThat(kept()).isEmpty();
    }

    @Test
    void aControllerThatLeadsAgainDoesNotCountTheTimeBetween() {
        delete("a", 10);
        run(3, 0.9, 0.9, 0.9);
        env.runFor(Duration.ofHours(1));
        heard = Liveness.startingAt(env.time().monotonicNanos(), heard.timeoutNanos());
        run(55, 0.9, 0.9, 0.9);

        assertThat(kept()).containsExactly("a");
    }

    @Test
    void streamsThatWouldFreeLittleOrAreNotMeasuredAreKept() {
        delete("unmeasured", 10);
        bytesOfShards.clear();
        delete("small", 0.5);
        delete("empty", 0);
        run(600, 0.9, 0.9, 0.9);
        assertThat(kept()).hasSize(3);

        delete("large", 2);
        run(600, 0.9, 0.9, 0.9);
        assertThat(kept()).containsExactlyInAnyOrder("unmeasured", "small", "empty");
    }

    @Test
    void onlyTheLargestThatAreNeededGoAndTheDisksGetTimeToShowIt() {
        delete("small", 2);
        delete("medium", 4);
        delete("large", 5);
        run(65, 0.9, 0.9, 0.9);
        assertThat(kept()).containsExactly("small");

        run(50, 0.9, 0.9, 0.9);
        run(600, 0.81, 0.81, 0.81);
        assertThat(kept()).containsExactly("small");
        assertThat(purger.earlyPurges()).isEqualTo(2);
    }

    private void delete(String name, double percentOfADisk) {
        world.stream(name, 1).stream(name)
                .allShards()
                .forEach(shard -> bytesOfShards.put(shard.uid(), Math.round(percentOfADisk / 100 * DISK_BYTES)));
        world.wait(Duration.ofSeconds(1)).accept(UndeleteCommands.keeping(MetadataCommands.deleteStream(name, false)));
    }

    private void run(int seconds, double... fills) {
        for (int second = 0; second < seconds; second++) {
            env.runFor(Duration.ofSeconds(1));
            for (int i = 0; i < fills.length; i++) {
                long free = Math.round((1 - fills[i]) * DISK_BYTES);
                heard = heard.heard(
                        new NodeReport(
                                new NodeId("n" + (i + 1)),
                                1,
                                List.of(),
                                DISK_BYTES - free,
                                free,
                                1,
                                fills[i],
                                FeatureLevels.KNOWN,
                                NodeReport.Intent.GOES_ON,
                                Optional.empty()),
                        env.time().monotonicNanos());
            }
            purger.tick(world.image(), heard, 100);
        }
    }

    private List<String> kept() {
        return DeletedStreams.kept(world.image()).stream()
                .map(DeletedStreams::publicName)
                .toList();
    }
}
