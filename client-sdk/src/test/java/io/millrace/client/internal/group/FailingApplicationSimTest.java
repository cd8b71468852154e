package io.millrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.millrace.client.internal.group.FailingShard.Application;
import io.millrace.client.internal.group.FailingShard.Ending;
import io.millrace.client.internal.group.FailingShard.EntryPoint;
import io.millrace.client.internal.group.FailingShard.Fault;
import io.millrace.client.internal.group.FailingShard.Policy;
import io.millrace.client.internal.group.FailingShard.Scenario;
import io.millrace.testkit.Seeds;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** Each callback of the application fails in each way, for each policy and each end of a lease. See {@link FailingShard}. */
class FailingApplicationSimTest {

    private static final Logger LOG = (Logger) LoggerFactory.getLogger(ShardConsumer.class.getPackageName());
    private static final int SEEDS = Integer.getInteger("failing.seeds", 1);

    @BeforeAll
    static void silenceStackTraces() {
        LOG.setLevel(Level.OFF);
    }

    @AfterAll
    static void restoreLog() {
        LOG.setLevel(null);
    }

    @ParameterizedTest
    @EnumSource
    void noCheckpointPassesAnUnfinishedRecordAndEachKeyKeepsItsOrder(Application application) {
        Random seeds = new Random(Seeds.shifted(application.name().hashCode()));
        Set<EntryPoint> failed = EnumSet.noneOf(EntryPoint.class);
        for (Fault fault : Fault.values()) {
            for (int round = 0; round < SEEDS; round++) {
                for (Policy policy : Policy.values()) {
                    for (Ending ending : Ending.values()) {
                        long seed = seeds.nextLong();
                        failEachCall(call -> new Scenario(application, policy, ending, fault, call, seed), failed);
                    }
                }
            }
        }
        assertThat(failed).as("the callbacks that have had a fault").isEqualTo(application.callbacks());
    }

    private static void failEachCall(IntFunction<Scenario> scenarios, Set<EntryPoint> failed) {
        for (int call = 0; ; call++) {
            Optional<EntryPoint> hit = new FailingShard(scenarios.apply(call)).run();
            if (hit.isEmpty()) {
                return;
            }
            failed.add(hit.get());
        }
    }
}
