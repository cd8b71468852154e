package io.millrace.chaos.crash;

import io.millrace.chaos.crash.Operation.Call;
import io.millrace.chaos.crash.Operation.Name;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What a crash may leave of a trace. A sync of a file makes its contents durable, and only a sync of a directory makes the
 * names in it durable. A rename is atomic. The constants differ in what they keep of everything else.
 */
enum Crash {
    /** The process dies, and the operating system keeps everything. */
    KILL,

    /** The power fails. One journal keeps a prefix of all changes of names, and each file a prefix of its unsynced writes. */
    JOURNAL,

    /** As {@link #JOURNAL}, but each directory keeps its own prefix, so a sync of one says nothing about another. */
    DIRECTORIES,

    /** As {@link #DIRECTORIES}, but the unsynced pages of a file reach the disk in any order. */
    PAGES,

    /** The power fails, and the first half of everything unsynced is left. After a long append, this tears the log's tail. */
    HALF,

    /** The power fails, and nothing is left that was not synced. */
    SYNCED;

    static Crash any(Random random) {
        return values()[random.nextInt(values().length)];
    }

    /** Returns one of the states that this crash allows after the last operation of a trace. */
    Image leave(Trace trace, Random random) {
        Map<Integer, Map<String, Integer>> directories = trace.base().copyOfDirectories();
        Map<Integer, List<Operation>> byFile = new HashMap<>();
        for (Operation operation : trace.operations()) {
            if (operation.type() == Call.MKDIR) {
                directories.put(operation.file(), new HashMap<>());
            } else if (operation.names().isEmpty()) {
                byFile.computeIfAbsent(operation.file(), file -> new ArrayList<>())
                        .add(operation);
            }
        }
        survivingNames(trace.operations(), directories.keySet(), random)
                .forEach(operation -> rename(directories, operation.names()));
        Map<Integer, byte[]> files = new HashMap<>();
        for (int file : Image.paths(directories).values()) {
            if (!directories.containsKey(file) && !files.containsKey(file)) {
                byte[] before = trace.base().files().getOrDefault(file, new byte[0]);
                files.put(file, Contents.after(this, before, byFile.getOrDefault(file, List.of()), random));
            }
        }
        return new Image(directories, files);
    }

    /** Returns the trace with which the next process begins. */
    Trace survivor(Trace trace, Random random) {
        return this == KILL
                ? new Trace(trace.base(), trace.operations(), trace.operations().size())
                : Trace.of(leave(trace, random));
    }

    static void rename(Map<Integer, Map<String, Integer>> directories, List<Name> names) {
        for (Name name : names) {
            if (name.file() == Name.REMOVED) {
                directories.get(name.directory()).remove(name.name());
            } else {
                directories.get(name.directory()).put(name.name(), name.file());
            }
        }
    }

    /** Returns the length of the prefix that survives. The extremes find most bugs, so each has a third of the chances. */
    int prefix(int length, Random random) {
        if (this == HALF) {
            return length / 2;
        }
        return switch (this == KILL ? 0 : this == SYNCED ? 1 : random.nextInt(3)) {
            case 0 -> length;
            case 1 -> 0;
            default -> random.nextInt(length + 1);
        };
    }

    /** Changes of names reach the disk in the order of their queue. A rename between two directories is in both queues. */
    private List<Operation> survivingNames(List<Operation> operations, Set<Integer> directories, Random random) {
        Set<Integer> durableQueues = new HashSet<>();
        boolean[] durable = new boolean[operations.size()];
        Map<Integer, Integer> waiting = new HashMap<>();
        for (int i = operations.size() - 1; i >= 0; i--) {
            Operation operation = operations.get(i);
            if (operation.type() == Call.SYNC && directories.contains(operation.file())) {
                durableQueues.add(queue(operation.file()));
            }
            Set<Integer> queues = queues(operation);
            durable[i] = queues.stream().anyMatch(durableQueues::contains);
            if (durable[i]) {
                durableQueues.addAll(queues);
            } else {
                queues.forEach(queue -> waiting.merge(queue, 1, Integer::sum));
            }
        }
        waiting.replaceAll((queue, length) -> prefix(length, random));
        List<Operation> surviving = new ArrayList<>();
        for (int i = 0; i < operations.size(); i++) {
            Set<Integer> queues = queues(operations.get(i));
            boolean survives = durable[i] || queues.stream().allMatch(queue -> waiting.get(queue) > 0);
            if (survives) {
                surviving.add(operations.get(i));
            }
            if (!durable[i]) {
                queues.forEach(queue -> waiting.put(queue, survives ? waiting.get(queue) - 1 : 0));
            }
        }
        return surviving;
    }

    private Set<Integer> queues(Operation operation) {
        return operation.names().isEmpty()
                ? Set.of()
                : operation.names().stream()
                        .map(name -> queue(name.directory()))
                        .collect(Collectors.toSet());
    }

    private int queue(int directory) {
        return this == JOURNAL ? Image.ROOT : directory;
    }
}
