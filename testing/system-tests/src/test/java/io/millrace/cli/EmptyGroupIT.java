package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.millrace.local.LocalCluster;
import io.millrace.raft.member.GroupStarter;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A replica group without shards has elected leaders too, so a member with a new disk must not simply vote. */
class EmptyGroupIT {

    @Test
    void aReplacedDiskRejoinsAGroupWithoutShards(@TempDir Path directory) throws IOException {
        AtomicBoolean rejoined = new AtomicBoolean();
        AppenderBase<ILoggingEvent> events = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (event.getFormattedMessage().equals("group-1: rejoined as an empty replica")) {
                    rejoined.set(true);
                }
            }
        };
        events.start();
        Logger log = (Logger) LoggerFactory.getLogger(GroupStarter.class);
        Level before = log.getLevel();
        try (TestCluster cluster = TestCluster.builder(directory)
                .servers(3)
                .failover()
                .setting("cluster.groups-per-three-nodes", "1")
                .start()) {
            cluster.stop(2);
            LocalCluster.deleteTree(cluster.config(2).data().dir());
            log.setLevel(Level.INFO);
            log.addAppender(events);
            cluster.restart(2);
            Await.until("the replica rejoins", rejoined::get);
            cluster.awaitReady();

            cluster.stop(0);
            cluster.streams().create("orders");
            cluster.streams().put("orders", "key", "first");
            assertThat(cluster.streams().texts("orders")).containsExactly("first");
        } finally {
            log.detachAppender(events);
            log.setLevel(before);
        }
    }
}
