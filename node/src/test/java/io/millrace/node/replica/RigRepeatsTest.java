package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.removal.RemovalRules;
import io.millrace.node.rig.StorageEvent;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A failure of a simulation can be studied only if its seed repeats it. */
class RigRepeatsTest {

    @TempDir
    Path directory;

    @Test
    void aSeedRepeatsEveryCallToTheDisk() {
        List<String> first = run("first", 1);

        assertThat(run("again", 1)).isEqualTo(first);
        assertThat(run("other", 2)).isNotEqualTo(first);
    }

    private List<String> run(String name, long seed) {
        List<String> calls = new ArrayList<>();
        try (PackingReplica replica =
                PackingReplica.simulated(directory.resolve(name), ReplicaRig.GROUP, RemovalRules.STANDARD, seed)) {
            replica.observer = moment -> calls.add(moment.toString());
            replica.apply(1, Commands.open(1, 2));
            for (int i = 1; i <= 150; i++) {
                replica.apply(
                        1, Commands.append(i, Commands.block(1 + i % 2, Commands.random(i, 1, 20 * (1 + i / 20)))));
                if (i % 20 == 0) {
                    replica.apply(1, Commands.trim(1, i / 3));
                }
                if (i % 25 == 0) {
                    replica.crash();
                } else if (i % 3 == 0) {
                    replica.work();
                }
            }
            assertThat(replica.events).containsAll(StorageEvent.BASIC);
        }
        return calls;
    }
}
