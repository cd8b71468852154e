package io.millrace.common.limits;

import java.util.Locale;

/** A queue, pool or budget that a server's clients share, and that one of them can fill. */
public enum Pressure {
    /** The memory that holds requests and responses while they are transferred. */
    TRANSFER_MEMORY(
            "Clients that have stopped reading or sending fill the memory for transfers, so the server ends their calls."
                    + " Look for frozen applications."),
    /** The queues of the schema registry, at its port and on the leading controller. */
    SCHEMA_REGISTRY("Requests to the schema registry wait for seconds, or are rejected. Look for clients that check"
            + " compatibility, register incompatible schemas or list all schemas in a loop."),
    /** The memory for writes over HTTP. */
    HTTP_WRITES("Writes over HTTP fill their memory, so some are rejected. Look for a stream that accepts no records,"
            + " or a client that sends hundreds of requests at once."),
    /** The threads of the console. */
    CONSOLE(
            "Requests to the console wait for seconds, or are rejected. Look for scripts that call it, or many open searches."),
    /** The thread that builds the large Metadata responses of a Kafka port. */
    KAFKA_LISTINGS(
            "Kafka clients ask for the metadata of many partitions faster than the server can respond, so they take turns."
                    + " Look for clients that list all topics again and again."),
    /** The threads of the leading controller, which respond to calls that list or describe something. */
    CONTROLLER_READS("Clients list or describe things faster than the controller can respond, so they take turns."
            + " Look for an application that polls in a loop."),
    /** The queues of the changes that wait for the metadata log. */
    CONTROLLER_WRITES(
            "A client sends changes, checkpoints or offsets faster than the controllers can store them, so some are rejected."
                    + " Its errors say so."),
    /** The reports of mirrors about streams that they have not created. */
    MIRROR_REPORTS("A mirror reports on too many streams that it has not created, so further such reports are rejected."
            + " Select fewer streams."),
    /** The same memory, when calls cannot get any of it. */
    PORT_MEMORY("Requests or unread responses fill a port's memory, so large calls wait or are rejected. Look for slow"
            + " clients, or enlarge the heap."),
    /** The places of long polls, fetches and queue calls. */
    WAITING_CALLS("Too many calls wait for one stream, queue or share group, so further ones are turned away."
            + " Use fewer pollers."),
    /** The connections of a port. */
    CONNECTIONS("A port has its maximum number of connections, so the server closes those of the address with the most."
            + " Look for an application that leaks them."),
    /** The records that wait for the log of a replica group. */
    WRITE_BUDGET(
            "Records arrive faster than a replica group stores them, so the writes to its busiest streams wait or are"
                    + " rejected. Look for the streams with the most traffic, and add shards or servers."),
    /** The writes that wait for a decision about the placement of keys. */
    PLACEMENT_WAITS("Too many writes to a stream wait for the placement of its keys, so further ones are rejected."
            + " Check that the controllers respond."),
    /** The open transactions of a partition. */
    OPEN_TRANSACTIONS("A partition has as many open transactions as it can hold, so new ones must wait."
            + " Look for producers that neither commit nor abort."),
    /** The imported blocks that wait for the log. */
    IMPORTS("Mirrors, migrations or restores send records faster than the server stores them, so it slows them down."),
    /** The deletions of records that wait for the log. */
    RECORD_DELETIONS("Requests to delete a topic's records wait or are rejected."
            + " Look for a client that sends DeleteRecords in a loop."),
    /** The threads that search partitions by time or list their producers. */
    SEARCHES("Searches of a topic by time, or listings of its producers, wait or are rejected."
            + " Look for a client that sends them in a loop."),
    /** The memory and the threads that download tiered records. */
    TIER_DOWNLOADS("Reads of tiered records wait or are rejected, because their stream has used its share of the"
            + " downloads. Read fewer shards at once, or raise tier.memory."),
    /** The tasks that wait for a node's threads. */
    TASK_QUEUES("A queue of tasks is full, so calls are rejected or delayed."
            + " The metric millrace_queue_overflows_total names the queue."),
    /** The threads that run the calls of all ports. */
    CALL_THREADS("Thousands of calls wait for a thread, so all clients of this server are delayed."
            + " Look for a client that makes that many at once."),
    /** The passwords that wait to be verified. */
    PASSWORDS("Passwords wait to be verified or are rejected unchecked."
            + " Look in the access log for a client that keeps sending wrong ones."),
    ;

    private final String sentences;

    Pressure(String sentences) {
        this.sentences = sentences;
    }

    /** {@return what the server does about it, and what an operator can do} */
    public String sentences() {
        return sentences;
    }

    /** {@return the value of the metric's label} */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
