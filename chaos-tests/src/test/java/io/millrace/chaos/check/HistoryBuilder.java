package io.millrace.chaos.check;

import io.millrace.chaos.history.Header;
import io.millrace.chaos.history.History;
import io.millrace.chaos.history.Item;
import io.millrace.chaos.history.Op;
import io.millrace.chaos.history.Outcome;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Histories written by hand; values are {@code key:number}, sequence numbers short. */
final class HistoryBuilder {

    private final List<Op> ops = new ArrayList<>();
    private long now;

    HistoryBuilder sent(String value, String shard, int sequence) {
        return send(Outcome.OK, value, shard, String.valueOf(sequence));
    }

    /** The status stays the same for a time. */
    HistoryBuilder status(Outcome outcome, int seconds) {
        for (int i = 0; i < seconds; i++, now += 1_000_000) {
            add(new Op(Op.STATUS, Op.STATUS, outcome, now, now, "", "", "", "", "", List.of(), ""));
        }
        return this;
    }

    /** A member has got nothing in the last seconds. */
    HistoryBuilder idle(String member, int seconds, String state) {
        return add(new Op(
                member, Op.IDLE, Outcome.INFO, now - seconds * 1_000_000L, now, "", "", "", "", "", List.of(), state));
    }

    HistoryBuilder fault(String what) {
        return add(Op.nemesis(Op.FAULT, now, now, what));
    }

    HistoryBuilder refused(String value) {
        return send(Outcome.FAIL, value, "", "");
    }

    HistoryBuilder unknown(String value) {
        return send(Outcome.INFO, value, "", "");
    }

    private HistoryBuilder send(Outcome outcome, String value, String shard, String sequence) {
        now += 10;
        return add(new Op(
                "writer", Op.SEND, outcome, now, now + 5, key(value), value, shard, sequence, "", List.of(), ""));
    }

    /** Items as {@code sequence=key:number}. */
    HistoryBuilder read(String process, String shard, String... items) {
        now += 10;
        List<Item> parsed = Arrays.stream(items)
                .map(item -> item.split("=", 2))
                .map(parts -> new Item(parts[0], key(parts[1]), parts[1]))
                .toList();
        return add(new Op(process, Op.READ, Outcome.OK, now, now + 5, "", "", shard, "", "", parsed, ""));
    }

    HistoryBuilder started(String worker, String shard) {
        now += 10;
        return add(new Op(worker, Op.STARTED, Outcome.OK, now, now, "", "", shard, "", "", List.of(), ""));
    }

    /** Items as of {@link #read}. */
    HistoryBuilder processed(String worker, String shard, String... items) {
        read(worker, shard, items);
        Op read = ops.remove(ops.size() - 1);
        return add(new Op(
                worker,
                Op.PROCESS,
                Outcome.OK,
                read.fromMicros(),
                read.toMicros(),
                "",
                "",
                shard,
                "",
                "",
                read.items(),
                ""));
    }

    HistoryBuilder transaction(String name, Outcome outcome, String... values) {
        return add(new Op("writer", Op.TRANSACTION, outcome, now, now, name, "", "", "", "", items(values), ""));
    }

    HistoryBuilder received(String process, String... values) {
        return add(new Op(process, Op.RECEIVE, Outcome.OK, now, now, "", "", "", "", "", items(values), ""));
    }

    /** Items as of {@link #read}. */
    HistoryBuilder consumed(String transaction, String shard, String... items) {
        read("writer", shard, items);
        List<Item> read = ops.remove(ops.size() - 1).items();
        return add(new Op("writer", Op.CONSUME, Outcome.OK, now, now, transaction, "", shard, "", "", read, ""));
    }

    private static List<Item> items(String... values) {
        return Arrays.stream(values)
                .map(value -> new Item("", key(value), value))
                .toList();
    }

    HistoryBuilder notRead(String process) {
        return add(new Op(process, Op.READ, Outcome.INFO, now, now, "", "", "", "", "", List.of(), "no answer"));
    }

    HistoryBuilder write(Outcome outcome, int from, int to, String value) {
        return add(new Op("admin", Op.WRITE, outcome, from, to, "r", value, "", "", "", List.of(), ""));
    }

    HistoryBuilder swap(Outcome outcome, int from, int to, String after, String value) {
        return add(new Op("admin", Op.SWAP, outcome, from, to, "r", value, "", "", after, List.of(), ""));
    }

    HistoryBuilder advance(Outcome outcome, int from, int to, String value) {
        return add(new Op("worker", Op.ADVANCE, outcome, from, to, "r", value, "", "", "", List.of(), ""));
    }

    HistoryBuilder get(int from, int to, String value) {
        return add(new Op("admin", Op.GET, Outcome.OK, from, to, "r", value, "", "", "", List.of(), ""));
    }

    private HistoryBuilder add(Op op) {
        ops.add(op);
        return this;
    }

    private static String key(String value) {
        return value.substring(0, Math.max(0, value.indexOf(':')));
    }

    History done() {
        return new History(new Header("by hand", "log", "none", "combined", 1, "none", "", 1), ops);
    }
}
