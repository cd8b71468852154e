package io.millrace.chaos.crash;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Looks into the data directory of a running server that holds one group of records. */
record ServerFiles(Path data) {

    /** Returns the moved logs and stores. The saved end of a log with a hole is expected after a power failure. */
    List<String> putAside() {
        return Stream.concat(
                        names("raft/quarantine").filter(name -> !name.contains("-tail-")),
                        names("groups/" + RunningServer.DATA_GROUP).filter("damaged"::equals))
                .toList();
    }

    /** Returns the markers of the logs whose truncated ends may have held acknowledged entries. */
    List<Path> doubts() {
        return names("raft/log")
                .map(log -> data.resolve("raft/log/" + log + "/log-doubtful"))
                .filter(Files::exists)
                .toList();
    }

    /** Returns the index at which the group's Raft log begins. */
    long firstInRaftLog() {
        return first(raftFiles());
    }

    /** Returns the first index in a file of the group's log that Raft or the store still has. */
    long firstUnpacked() {
        // A file passes from Raft to the store, so this order cannot miss it.
        return Math.min(firstInRaftLog(), first(storeFiles()));
    }

    /** The name of a log's directory ends with the number of its group. */
    private Stream<String> raftFiles() {
        return names("raft/log")
                .filter(log -> log.endsWith("00000001"))
                .flatMap(log -> names("raft/log/" + log + "/current"))
                .filter(name -> name.matches("log_(inprogress_|[0-9]+-)[0-9]+"));
    }

    private Stream<String> storeFiles() {
        return names("groups/" + RunningServer.DATA_GROUP + "/db/entries").filter(name -> name.endsWith(".log"));
    }

    private static long first(Stream<String> names) {
        return names.mapToLong(name -> Long.parseLong(name.replaceAll("^[^0-9]*([0-9]+).*", "$1")))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    private Stream<String> names(String directory) {
        return Stream.ofNullable(new File(data.toFile(), directory).list())
                .flatMap(Stream::of)
                .sorted();
    }

    @Override
    public String toString() {
        return "Raft has " + raftFiles().toList() + ", and the store has "
                + storeFiles().toList();
    }
}
