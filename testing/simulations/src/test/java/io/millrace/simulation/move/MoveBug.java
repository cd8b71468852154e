package io.millrace.simulation.move;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.shard.OffsetRange;
import io.millrace.proto.internal.v1.MoveStepRequest;
import io.millrace.proto.internal.v1.MoveStepResponse;
import io.millrace.proto.internal.v1.ReadFrozenResponse;
import io.millrace.proto.storage.v1.MoveShards.Step;
import io.millrace.proto.storage.v1.ShardHandover;
import io.millrace.proto.storage.v1.ShardRow;

/** Faults that the simulation must find. Most are planted by changing messages. */
enum MoveBug {
    NONE(""),
    DROPS_PRODUCERS("producer"),
    IGNORES_OPEN_TRANSACTIONS("transaction"),
    DROPS_HIDDEN_RANGES("transaction"),
    DROPS_OBJECTS("object"),
    ENDS_BEFORE_THE_SOURCE_IS_SETTLED("left behind"),
    IGNORES_TERMS("leader epoch"),
    ACTIVATES_BEFORE_THE_SWITCH("accepts records"),
    RELEASES_EARLY("old records"),
    BACKS_UP_WITHOUT_A_HOLD("backup"),
    RESTORES_FROZEN_SHARDS("finished the move|former group is empty");

    /** A pattern for the message of a check that finds it. */
    final String finding;

    MoveBug(String finding) {
        this.finding = finding;
    }

    MoveStepResponse change(MoveStepRequest request, MoveStepResponse real) {
        MoveStepResponse.Builder response = real.toBuilder();
        switch (this) {
            case DROPS_PRODUCERS -> response.getHandoversBuilderList().forEach(ShardHandover.Builder::clearProducers);
            case IGNORES_OPEN_TRANSACTIONS -> response.getHandoversBuilderList().forEach(MoveBug::forgetTransactions);
            case IGNORES_TERMS -> response.clearTerm();
            case RELEASES_EARLY -> response.setComplete(request.getCommand().getStep() == Step.BACKFILL);
            default -> {}
        }
        return response.build();
    }

    ReadFrozenResponse change(ReadFrozenResponse real, GroupReplica source) {
        ReadFrozenResponse.Builder response = real.toBuilder();
        switch (this) {
            case DROPS_HIDDEN_RANGES -> response.getBackfillBuilder().clearRows();
            case DROPS_OBJECTS -> response.getBackfillBuilder().clearObjects();
            case ENDS_BEFORE_THE_SOURCE_IS_SETTLED -> {
                long uid = real.getBackfill().getShardUid();
                // With hidden ranges left to copy, another check would fail first.
                if (real.getBackfill().getUnsettled()
                        && source.records()
                                .hidden(
                                        uid,
                                        new OffsetRange(0, real.getBackfill().getBelowOffset()),
                                        1)
                                .isEmpty()) {
                    response.getBackfillBuilder()
                            .setUnsettled(false)
                            .setLast(true)
                            .addAllObjects(source.tier().storedAfter(uid, 0, Integer.MAX_VALUE));
                }
            }
            default -> {}
        }
        return response.build();
    }

    private static void forgetTransactions(ShardHandover.Builder handover) {
        try {
            handover.setRow(ShardRow.parseFrom(handover.getRow()).toBuilder()
                    .clearOpenTransactions()
                    .build()
                    .toByteString());
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }
}
