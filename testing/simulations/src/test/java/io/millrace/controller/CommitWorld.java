package io.millrace.controller;

import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaOffset;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.testkit.explore.Call;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A Kafka consumer that uses {@code assign} commits twice, and then a tool sets its group back. Each repeats a failed commit on a new
 * connection. The group must end at the tool's offset, whenever the brokers pass the failed ones on.
 */
final class CommitWorld {
    private static final String STREAM = "s";
    private static final String GROUP = "g";
    private static final int MAX_ATTEMPTS = 10;

    private final Run run;
    private final ExploredCluster cluster;
    private long connectionMillis;
    private boolean isAcknowledged;

    CommitWorld(Run run) {
        this.run = run;
        cluster = new ExploredCluster(run, new ModelShards(), Limits.UNLIMITED);
    }

    void play() {
        run.calmly(() -> {
            cluster.register(3, 3);
            cluster.round(Duration.ofMinutes(1));
            cluster.decide(MetadataCommands.createStream(
                    STREAM, 1, Duration.ofDays(1), 1024, Map.of(), StreamMode.PROVISIONED, StreamOptions.NONE));
            cluster.round(Duration.ofMinutes(1));
        });
        connect();
        commit(2);
        commit(3);
        connect();
        commit(1);

        cluster.endFaults();
        if (stored() != 1) {
            run.violate(Violation.LOST, "the group was set back to offset 1, but continues at " + stored());
        }
    }

    private void connect() {
        cluster.round(Duration.ofSeconds(1));
        connectionMillis = cluster.wallMillis();
    }

    private void commit(long offset) {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            CommitOffsetsRequest request = CommitOffsetsRequest.newBuilder()
                    .setGroupName(GROUP)
                    .setGeneration(-1)
                    .setConnectionMicros(TimeUnit.MILLISECONDS.toMicros(connectionMillis))
                    .addOffsets(KafkaOffset.newBuilder().setTopicName(STREAM).setOffset(offset))
                    .build();
            isAcknowledged = false;
            if (run.start("broker", () -> forward(request)).hasEnded() && isAcknowledged && stored() == offset) {
                run.note("offset " + offset + " is acknowledged");
                return;
            }
            connect();
        }
        run.violate(Violation.STUCK, "offset " + offset + " cannot be committed");
    }

    private void forward(CommitOffsetsRequest request) {
        try {
            isAcknowledged = run.call(
                    "commit",
                    Call.SLOW_WRITE,
                    () -> cluster.call(KafkaGroupServiceGrpc.getCommitOffsetsMethod(), request),
                    () -> new IOException("no response"));
        } catch (IOException e) {
            run.note("the commit has failed");
        }
    }

    private long stored() {
        return cluster.groups().kafkaGroups().groupOrEmpty(GROUP).offsets().values().stream()
                .mapToLong(KafkaOffsetState::getOffset)
                .findFirst()
                .orElse(-1);
    }
}
