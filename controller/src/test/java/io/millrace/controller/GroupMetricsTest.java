package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.millrace.common.limits.Limits;
import io.millrace.common.log.LogPosition;
import io.millrace.controller.codec.MetadataEntryCodec;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.job.Coordination;
import io.millrace.controller.group.command.Commands;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaOffset;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whoever looks at the gauges must see records that will expire unread. */
class GroupMetricsTest {

    @TempDir
    private Path directory;

    private ControllerCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED).ready();
        var unused = cluster.admin(1)
                .createStream(CreateStreamRequest.newBuilder()
                        .setStreamName("s")
                        .setShardCount(1)
                        .build());
        join("billing");
    }

    private void join(String group) {
        Stamp stamp = new Stamp(cluster.env.time().wallMillis(), Quotas.of(Limits.UNLIMITED), Optional.empty());
        cluster.controllers.forEach(controller -> controller
                .stateMachine()
                .apply(
                        new LogPosition(0, 0),
                        MetadataEntryCodec.encode(
                                stamp,
                                MetadataCommands.coordination(
                                        Commands.join(group, GroupSettings.DEFAULT, Commands.trimHorizon("s"))))));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private double gauge(String name) {
        return gauge("billing", name);
    }

    private double gauge(String group, String name) {
        Double value = cluster.registries
                .get(0)
                .getSampleValue("millrace_consumer_group_" + name, new String[] {"group"}, new String[] {group});
        assertThat(value).as(name + " of a group that nobody works for").isNotNull();
        return value;
    }

    @Test
    void theLeaderReportsHowMuchOfEachLimitIsInUse() {
        assertThat(limit(0, "used", "consumer-groups")).isEqualTo(1);
        assertThat(limit(0, "max", "consumer-groups")).isEqualTo(Limits.UNLIMITED.consumerGroups());
        assertThat(limit(0, "used", "shards-per-cluster")).isEqualTo(1);
        assertThat(limit(0, "used", "leases-per-cluster")).isEqualTo(1);
        assertThat(limit(0, "max", "queues")).isEqualTo(5000);
        assertThat(limit(1, "used", "consumer-groups")).isNull();
    }

    private Double limit(int controller, String gauge, String name) {
        return cluster.registries
                .get(controller)
                .getSampleValue("millrace_limit_" + gauge, new String[] {"limit"}, new String[] {name});
    }

    @Test
    void moreGroupsThanAreMeasuredAtOnceAllGetTheirGauges() {
        for (int i = 0; i < 300; i++) {
            join("app-" + i);
        }
        cluster.env.runFor(Coordination.MEASURE.plusSeconds(1));

        assertThat(cluster.registries
                        .get(0)
                        .filteredMetricFamilySamples(Set.of("millrace_consumer_group_lag_records"))
                        .nextElement()
                        .samples)
                .hasSize(301);
    }

    /** Its workers have ended, all of them, and nobody has noticed. */
    @Test
    void aGroupWithoutWorkersIsSeenToRunOutOfTheRetention() {
        cluster.env.runFor(Coordination.MEASURE);
        assertThat(gauge("workers")).isZero();
        assertThat(gauge("retention_used_ratio")).isZero();

        long age = Duration.ofHours(18).toMillis();
        cluster.nodes.unreadSinceMillis = cluster.env.time().wallMillis() + Coordination.MEASURE.toMillis() - age;
        cluster.env.runFor(Coordination.MEASURE);
        assertThat(gauge("lag_records")).isEqualTo(1);
        assertThat(gauge("retention_used_ratio")).as("18 of 24 hours").isCloseTo(0.75, within(0.001));
        assertThat(gauge("lag_max_seconds")).isCloseTo(18 * 3600, within(60.0));
        assertThat(gauge("drain_seconds")).as("it does not catch up").isEqualTo(-1);
    }

    @Test
    void aKafkaGroupWithoutOffsetsIsBehindButItsOlderRecordsDoNotPage() {
        var unused = KafkaGroupServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")))
                .commitOffsets(CommitOffsetsRequest.newBuilder()
                        .setGroupName("new")
                        .setGeneration(-1)
                        .addOffsets(KafkaOffset.newBuilder().setTopicName("s").setOffset(-1))
                        .build());
        cluster.nodes.unreadSinceMillis =
                cluster.env.time().wallMillis() - Duration.ofHours(23).toMillis();
        cluster.env.runFor(Coordination.MEASURE);

        assertThat(gauge("new", "uncommitted_topics")).isEqualTo(1);
        assertThat(gauge("new", "lag_max_seconds")).isCloseTo(23 * 3600, within(60.0));
        assertThat(gauge("new", "retention_used_ratio")).isLessThan(0.01);
        assertThat(gauge("uncommitted_topics")).isZero();
    }
}
