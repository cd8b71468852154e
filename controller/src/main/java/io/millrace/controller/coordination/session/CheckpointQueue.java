package io.millrace.controller.coordination.session;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.coordination.command.CoordinationOutcome;
import io.millrace.controller.coordination.command.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.command.CoordinationOutcome.Refused;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.StoreCheckpointsCommand;
import io.millrace.proto.storage.v1.StoredCheckpoint;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Checkpoints on their way into the log: one entry is under way, and what comes meanwhile is gathered for the next. So many
 * workers that checkpoint often cost few entries, and one that does it seldom waits for nobody. One thread.
 */
public final class CheckpointQueue {

    private static final int MAX_WAITING = 100_000;
    private static final int MAX_IN_ENTRY = 10_000;

    /** Of what holders want to be told again; an entry of the log must not become too large. */
    private static final int MAX_STATE_BYTES = 4 << 20;

    private static final Duration TRY_AGAIN = Duration.ofMillis(100);

    private final CoordinationLog log;
    private final Consumer<String> ended;
    private final Deque<Call> waiting = new ArrayDeque<>();
    private int waitingEntries;
    private boolean underWay;

    private record Call(String group, List<StoredCheckpoint> entries, Reply reply) {

        long stateBytes() {
            return entries.stream()
                    .mapToLong(entry -> entry.getPrepared().getState().size())
                    .sum();
        }
    }

    /** Who asked. */
    public interface Reply {

        /** Decided: one refusal or nothing per entry, in order. */
        void answered(List<Optional<Refused>> refusals);

        /** Not decided, or nobody knows. */
        void failed(MillraceException reason);
    }

    /**
     * An empty queue.
     *
     * @param ended hears the name of a group in which a shard was read to its end
     */
    public CheckpointQueue(CoordinationLog log, Consumer<String> ended) {
        this.log = log;
        this.ended = ended;
    }

    /**
     * Takes the checkpoints of one call.
     *
     * @param entries without the place of their group, which the queue gives them
     */
    public void offer(String group, List<StoredCheckpoint> entries, Reply reply) {
        if (waitingEntries + entries.size() > MAX_WAITING) {
            reply.failed(new MillraceException(
                            ErrorCode.OVERLOADED,
                            waitingEntries + " checkpoints wait already; the limit is " + MAX_WAITING)
                    .withRetryAfter(TRY_AGAIN));
            return;
        }
        waiting.add(new Call(group, entries, reply));
        waitingEntries += entries.size();
        send();
    }

    private void send() {
        if (underWay || waiting.isEmpty()) {
            return;
        }
        List<Call> calls = new ArrayList<>();
        StoreCheckpointsCommand.Builder command = StoreCheckpointsCommand.newBuilder();
        Map<String, Integer> places = new HashMap<>();
        long stateBytes = 0;
        while (!waiting.isEmpty() && (calls.isEmpty() || fits(waiting.peek(), command, stateBytes))) {
            Call call = waiting.remove();
            calls.add(call);
            stateBytes += call.stateBytes();
            int place = places.computeIfAbsent(
                    call.group(), group -> command.addGroups(group).getGroupsCount() - 1);
            for (StoredCheckpoint entry : call.entries()) {
                command.addEntries(
                        place == 0 ? entry : entry.toBuilder().setGroup(place).build());
            }
        }
        waitingEntries -= command.getEntriesCount();
        underWay = true;
        CoordinationEntry entry =
                CoordinationEntry.newBuilder().setStoreCheckpoints(command).build();
        log.propose(entry, new CoordinationLog.Decision() {
            @Override
            public void decided(CoordinationOutcome outcome) {
                answer(calls, outcome);
                tellEnds(calls);
                next();
            }

            @Override
            public void failed(MillraceException reason) {
                calls.forEach(call -> call.reply().failed(reason));
                next();
            }
        });
    }

    private static boolean fits(Call call, StoreCheckpointsCommand.Builder command, long stateBytes) {
        return command.getEntriesCount() + call.entries().size() <= MAX_IN_ENTRY
                && stateBytes + call.stateBytes() <= MAX_STATE_BYTES;
    }

    private void next() {
        underWay = false;
        send();
    }

    private static void answer(List<Call> calls, CoordinationOutcome outcome) {
        Answer.Checkpoints results = (Answer.Checkpoints) ((CoordinationOutcome.Accepted) outcome).answer();
        int next = 0;
        for (Call call : calls) {
            int end = next + call.entries().size();
            call.reply().answered(results.refusals().subList(next, end));
            next = end;
        }
    }

    private void tellEnds(List<Call> calls) {
        TreeSet<String> groups = new TreeSet<>();
        calls.stream()
                .filter(call -> call.entries().stream()
                        .anyMatch(entry -> entry.getPosition().hasShardEnd()))
                .forEach(call -> groups.add(call.group()));
        groups.forEach(ended);
    }
}
