package io.millrace.controller.group.command;

import io.millrace.controller.group.state.Lease;
import io.millrace.proto.storage.v1.LeaseMove;
import io.millrace.proto.storage.v1.MoveLeasesCommand;
import java.util.HashMap;
import java.util.Map;

/** Gathers moves for one command, which names each worker once, however many leases it gets. */
public final class LeaseMoves {

    private final MoveLeasesCommand.Builder command;
    private final Map<String, Integer> places = new HashMap<>();

    /** No moves yet of a group's leases. */
    public LeaseMoves(String group) {
        command = MoveLeasesCommand.newBuilder().setGroup(group);
    }

    /**
     * Adds a move.
     *
     * @param move without its worker
     * @param owner new holder; empty = nobody
     */
    public LeaseMoves add(LeaseMove.Builder move, String owner) {
        if (!owner.isEmpty()) {
            move.setWorker(places.computeIfAbsent(
                    owner, worker -> command.addWorkers(worker).getWorkersCount()));
        }
        command.addMoves(move);
        return this;
    }

    public MoveLeasesCommand build() {
        return command.build();
    }

    /** The new holder of a lease that a command moves; empty = nobody. */
    public static String owner(MoveLeasesCommand command, LeaseMove move) {
        return move.getWorker() == 0 ? Lease.NOBODY : command.getWorkers(move.getWorker() - 1);
    }
}
