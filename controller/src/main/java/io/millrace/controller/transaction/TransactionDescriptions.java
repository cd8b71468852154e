package io.millrace.controller.transaction;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.proto.api.v1.ListTransactionsRequest;
import io.millrace.proto.api.v1.ListTransactionsResponse;
import io.millrace.proto.api.v1.TransactionDescription;
import io.millrace.proto.api.v1.WrittenPartitions;
import io.millrace.proto.storage.v1.PendingOffsets;
import io.millrace.proto.storage.v1.TransactionOutcome;
import io.millrace.proto.storage.v1.TransactionPhase;
import io.millrace.proto.storage.v1.TransactionState;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Describes and lists transactional IDs. Pure. */
final class TransactionDescriptions {
    private static final int MAX_PAGE_SIZE = 10_000;

    /** Keeps a page of long IDs below the maximum size of a message. */
    private static final int MAX_PAGE_BYTES = 2 << 20;

    private TransactionDescriptions() {}

    static ListTransactionsResponse list(Transactions transactions, ListTransactionsRequest request, long nowMillis) {
        if (request.getLimit() < 0 || request.getLimit() > MAX_PAGE_SIZE) {
            throw new MillraceException(
                    ErrorCode.VALIDATION,
                    "The limit " + request.getLimit() + " is not between 1 and " + MAX_PAGE_SIZE + ".");
        }
        int limit = request.getLimit() == 0 ? MAX_PAGE_SIZE : request.getLimit();
        Set<String> states = Set.copyOf(request.getStatesList());
        Set<Long> producers = Set.copyOf(request.getProducerIdsList());
        ListTransactionsResponse.Builder page = ListTransactionsResponse.newBuilder();
        int bytes = 0;
        for (TransactionState state : transactions
                .byId()
                .tailMap(request.getAfterTransactionalId(), false)
                .values()) {
            if ((!states.isEmpty() && !states.contains(kafkaState(state)))
                    || (!producers.isEmpty() && !producers.contains(state.getProducerId()))
                    || (request.hasMinDurationMillis()
                            && (isIdle(state) || durationMillis(state, nowMillis) < request.getMinDurationMillis()))) {
                continue;
            }
            if (page.getTransactionsCount() == limit || bytes > MAX_PAGE_BYTES) {
                return page.setMore(true).build();
            }
            TransactionDescription description = describe(state, nowMillis);
            bytes += description.getSerializedSize();
            page.addTransactions(description);
        }
        return page.build();
    }

    static TransactionDescription describe(TransactionState state, long nowMillis) {
        return TransactionDescription.newBuilder()
                .setTransactionalId(state.getTransactionalId())
                .setState(kafkaState(state))
                .setProducerId(state.getProducerId())
                .setEpoch(state.getEpoch())
                .setTimeoutMillis(state.getTimeoutMillis())
                .setNumber(state.getNumber())
                .setStartedMillis(state.getStartedMillis())
                .setDurationMillis(durationMillis(state, nowMillis))
                .setUpdatedMillis(state.getUpdatedMillis())
                .addAllReplicaGroups(state.getReplicaGroupsList())
                .addAllGroupNames(state.getOffsetsList().stream()
                        .map(PendingOffsets::getGroup)
                        .sorted()
                        .toList())
                .build();
    }

    /** Returns the partitions to which some shards belong. */
    static List<WrittenPartitions> partitions(Set<Long> shardUids, MetadataImage image) {
        List<WrittenPartitions> written = new ArrayList<>();
        for (StreamInfo stream : image.streams().values()) {
            List<Integer> numbers = Partitions.all(stream).stream()
                    .filter(partition -> partition.links().stream()
                            .anyMatch(link -> shardUids.contains(
                                    stream.shard(link.shard()).orElseThrow().uid())))
                    .map(PartitionInfo::number)
                    .toList();
            if (!numbers.isEmpty()) {
                written.add(WrittenPartitions.newBuilder()
                        .setStreamUid(stream.uid())
                        .addAllNumbers(numbers)
                        .build());
            }
        }
        return written;
    }

    private static long durationMillis(TransactionState state, long nowMillis) {
        return isIdle(state) ? 0 : Math.max(0, nowMillis - state.getStartedMillis());
    }

    private static boolean isIdle(TransactionState state) {
        return state.getPhase() == TransactionPhase.TRANSACTION_IDLE;
    }

    private static String kafkaState(TransactionState state) {
        boolean committed = state.getOutcome() == TransactionOutcome.TRANSACTION_COMMITTED;
        return switch (state.getPhase()) {
            case TRANSACTION_OPEN -> "Ongoing";
            case TRANSACTION_ENDING -> committed ? "PrepareCommit" : "PrepareAbort";
            default -> {
                if (state.getOutcome() == TransactionOutcome.TRANSACTION_REPLACED) {
                    yield "Empty";
                }
                yield committed ? "CompleteCommit" : "CompleteAbort";
            }
        };
    }
}
