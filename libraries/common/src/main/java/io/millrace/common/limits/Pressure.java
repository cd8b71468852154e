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
