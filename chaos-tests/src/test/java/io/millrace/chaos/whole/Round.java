package io.millrace.chaos.whole;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** Things that happen at the same time. The cluster and all outputs must recover before the next round. */
record Round(Fault fault, Outage outage, List<Operation> operations) {
    /** What happens to a server. */
    enum Fault {
        JOIN,
        LEAVE,
        FREEZE,
        KILL,
        RESTART,
        LOSE_DISK,
        /** It stays away until the logs no longer reach back to it. */
        LONG_ABSENCE,
        SICK_DISK
    }

    /** The service that fails. Only a server that starts needs the key service. */
    enum Outage {
        NONE,
        BUCKET,
        KEYS
    }

    /** What an operator does meanwhile. */
    enum Operation {
        SPLIT,
        MERGE,
        ADD_PARTITION,
        MOVE,
        /** One move follows another until the fault and the outage are over. */
        KEEP_MOVING,
        BACKUP,
        REWRAP,
        ERASE,
        AUDIT,
        UNDELETE,
        DENY
    }

    /** The round of the short history. It starts no server, which takes minutes on a small machine under load. */
    static final List<Round> SHORT = List.of(new Round(
            Fault.FREEZE,
            Outage.NONE,
            List.of(Operation.SPLIT, Operation.ADD_PARTITION, Operation.MOVE, Operation.BACKUP)));

    /** The rounds in which servers come and go under a light load. */
    static final List<Round> CHANGING_SERVERS = List.of(
            new Round(Fault.JOIN, Outage.BUCKET, List.of(Operation.SPLIT, Operation.ADD_PARTITION)),
            new Round(Fault.LOSE_DISK, Outage.KEYS, List.of(Operation.MOVE)),
            new Round(Fault.LEAVE, Outage.NONE, List.of(Operation.MERGE)),
            new Round(Fault.FREEZE, Outage.NONE, List.of(Operation.MOVE, Operation.BACKUP)));

    /** Returns rounds that have each fault once, in a random order and with random company. They need {@link Volume#FULL}. */
    static List<Round> shuffled(Random random) {
        List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
        Collections.shuffle(faults, random);
        if (faults.indexOf(Fault.LEAVE) < faults.indexOf(Fault.JOIN)) {
            Collections.swap(faults, faults.indexOf(Fault.LEAVE), faults.indexOf(Fault.JOIN));
        }
        return faults.stream().map(fault -> around(fault, random)).toList();
    }

    private static Round around(Fault fault, Random random) {
        boolean restarts = Set.of(Fault.KILL, Fault.RESTART, Fault.LOSE_DISK).contains(fault);
        List<Outage> outages = restarts ? List.of(Outage.values()) : List.of(Outage.NONE, Outage.BUCKET);
        List<Operation> operations = List.of(
                Operation.KEEP_MOVING,
                oneOf(List.of(Operation.SPLIT, Operation.MERGE), random),
                oneOf(List.of(Operation.ADD_PARTITION, Operation.REWRAP), random),
                oneOf(List.of(Operation.BACKUP, Operation.REWRAP), random),
                oneOf(List.of(Operation.ERASE, Operation.AUDIT), random),
                oneOf(List.of(Operation.UNDELETE, Operation.DENY), random));
        return new Round(fault, oneOf(outages, random), operations);
    }

    private static <T> T oneOf(List<T> choices, Random random) {
        return choices.get(random.nextInt(choices.size()));
    }
}
