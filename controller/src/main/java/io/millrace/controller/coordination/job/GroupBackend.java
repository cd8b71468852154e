package io.millrace.controller.coordination.job;

import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.ItemResult;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.group.lag.LagReports;
import io.millrace.controller.group.lag.ShardMeter;
import io.millrace.controller.group.session.CheckpointWrites;
import io.millrace.controller.group.session.GroupCoordinator;
import io.millrace.controller.group.session.GroupReports;
import io.millrace.controller.kafkagroup.live.KafkaCoordinator;
import io.millrace.controller.log.LatestOffsets;
import io.millrace.controller.transaction.live.TransactionCoordinator;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.WrittenItem;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Consumer groups on this controller. Thread-safe; what it gives is used on the coordinator's thread only. */
public interface GroupBackend {

    /** True when this controller leads and may answer. */
    boolean leads();

    /** The refusal of a controller that does not lead; names the one that does. */
    MillraceException notLeader();

    /** Completes if no other controller can have been elected before the call, and fails otherwise. */
    CompletableFuture<Void> leaseBarrier();

    /** Latest metadata. */
    MetadataImage image();

    /** Runs a short task on the coordinator's thread, in order. */
    void execute(Runnable task);

    /** What a short question on the coordinator's thread answers; it fails as the question does. */
    default <A> CompletableFuture<A> ask(Supplier<A> question) {
        CompletableFuture<A> answer = new CompletableFuture<>();
        execute(() -> {
            try {
                answer.complete(question.get());
            } catch (RuntimeException e) {
                answer.completeExceptionally(e);
            }
        });
        return answer;
    }

    /** Who decides. On the coordinator's thread. */
    GroupCoordinator coordinator();

    /** Returns the coordinator of Kafka groups, for use on the coordinator's thread. */
    KafkaCoordinator kafka();

    /** Makes a request to the coordinator of Kafka groups on its thread. */
    default <A> CompletableFuture<A> askKafka(Function<KafkaCoordinator, CompletableFuture<A>> request) {
        return CompletableFuture.completedFuture(kafka()).thenComposeAsync(request, this::execute);
    }

    /** Returns the coordinator of transactions, for use on the coordinator's thread. */
    TransactionCoordinator transactions();

    /** Makes a request to the coordinator of transactions on its thread. */
    default <A> CompletableFuture<A> askTransactions(Function<TransactionCoordinator, CompletableFuture<A>> request) {
        return CompletableFuture.completedFuture(transactions()).thenComposeAsync(request, this::execute);
    }

    /** Returns what asks nodes about their shards. Thread-safe. */
    ShardMeter meter();

    /** Returns what completes starts at LATEST. Thread-safe. */
    LatestOffsets latest();

    /** Checkpoints on their way. On the coordinator's thread. */
    WriteQueue<CheckpointWrites.Write, Optional<Refused>> checkpoints();

    /** Writes of lease tables on their way. On the coordinator's thread. */
    WriteQueue<List<WrittenItem>, ItemResult> itemWrites();

    /** Groups and lease tables, as applied here. */
    CoordinationState state();

    /** Reports. On the coordinator's thread. */
    GroupReports reports();

    /** How far groups are behind. On the coordinator's thread. */
    LagReports lags();

    /** Puts a command in the log. On the coordinator's thread. */
    void propose(CoordinationEntry command, CoordinationLog.Decision decision);
}
