package io.millrace.client.internal.map;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.fake.FakeCluster;
import io.millrace.client.internal.net.ClientChannels;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.testkit.Await;
import io.millrace.testkit.SimulatedEnvironment;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class ShardMapFollowerTest {

    @Test
    void theMapOfAnEarlierStreamCountsOnceNoServerShowsTheLaterOne() {
        try (SystemEnvironment env = new SystemEnvironment();
                FakeCluster cluster = new FakeCluster("orders", 1, "a:1", "b:1");
                ClientChannels channels = new ClientChannels(cluster.endpoints(), cluster::connect, env.time());
                ShardMapFollower maps = new ShardMapFollower("orders", channels, env, Runnable::run)) {
            cluster.delete();
            cluster.makeAgain(1);
            maps.start();
            long later = maps.first().join().streamUid();
            int watches = cluster.watches.get();

            cluster.undeleteFormer(1);

            Await.until(
                    "the undeleted stream's map",
                    () -> maps.current().orElseThrow().streamUid() < later);
            assertThat(cluster.watches).as("one server alone may be behind").hasValueGreaterThan(watches + 1);
            assertThat(maps.isDoubted()).isFalse();
        }
    }

    @Test
    void oneThatIsClosedWhileItBeginsDoesNotStayAtTheServer() {
        SimulatedEnvironment env = new SimulatedEnvironment(1);
        AtomicReference<Runnable> connecting = new AtomicReference<>(() -> {});
        try (FakeCluster cluster = new FakeCluster("orders", 1, "a:1");
                ClientChannels channels = new ClientChannels(
                        cluster.endpoints(),
                        endpoint -> {
                            connecting.get().run();
                            return cluster.connect(endpoint);
                        },
                        env.time());
                ShardMapFollower closed = new ShardMapFollower("orders", channels, env, Runnable::run);
                ShardMapFollower after = new ShardMapFollower("orders", channels, env, Runnable::run)) {
            int before = cluster.followers();
            connecting.set(closed::close);
            closed.start();
            after.start();
            after.first().join();
            Await.until("the closed one is gone", () -> cluster.followers() <= before + 1);
            assertThat(cluster.followers()).isEqualTo(before + 1);
        }
    }
}
