package io.millrace.controller.balance.command;

import io.millrace.common.id.GroupId;
import io.millrace.proto.storage.v1.BalanceCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.PartitionMove;
import java.util.List;

/** Makes the commands that move partitions and delete groups. {@code balance_log.proto} describes them. */
public final class BalanceCommands {
    private BalanceCommands() {}

    /** Returns an operator's move. */
    public static MetadataEntry move(long streamUid, int partition, int toGroup) {
        BalanceCommand.Builder command = BalanceCommand.newBuilder();
        command.getBeginBuilder()
                .addMovesBuilder()
                .setStreamUid(streamUid)
                .setPartition(partition)
                .setToGroup(toGroup);
        return entry(command);
    }

    /** Returns the balancer's moves. */
    public static MetadataEntry planned(List<PartitionMove> moves) {
        return entry(BalanceCommand.newBuilder()
                .setBegin(BalanceCommand.Begin.newBuilder().addAllMoves(moves).setPlanned(true)));
    }

    public static MetadataEntry switchGroup(long moveId, long sourceTerm, long targetTerm) {
        return entry(BalanceCommand.newBuilder()
                .setSwitchGroup(BalanceCommand.Switch.newBuilder()
                        .setMoveId(moveId)
                        .setSourceTerm(sourceTerm)
                        .setTargetTerm(targetTerm)));
    }

    public static MetadataEntry cancel(long moveId, String reason) {
        return entry(BalanceCommand.newBuilder()
                .setCancel(BalanceCommand.Cancel.newBuilder().setMoveId(moveId).setReason(reason)));
    }

    public static MetadataEntry copied(long moveId) {
        return entry(BalanceCommand.newBuilder().setCopied(moveId));
    }

    public static MetadataEntry end(long moveId) {
        return entry(BalanceCommand.newBuilder().setEnd(moveId));
    }

    public static MetadataEntry pause(boolean paused) {
        return entry(BalanceCommand.newBuilder().setPause(paused));
    }

    public static MetadataEntry retire(List<Integer> groups) {
        return entry(BalanceCommand.newBuilder()
                .setRetire(BalanceCommand.Retire.newBuilder().addAllGroups(groups)));
    }

    public static MetadataEntry deleteGroup(GroupId group) {
        return entry(BalanceCommand.newBuilder().setDeleteGroup(group.value()));
    }

    private static MetadataEntry entry(BalanceCommand.Builder command) {
        return MetadataEntry.newBuilder().setBalance(command).build();
    }
}
