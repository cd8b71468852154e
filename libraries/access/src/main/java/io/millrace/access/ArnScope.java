package io.millrace.access;

import io.millrace.access.service.Effect;
import io.millrace.common.queue.QueueArns;
import io.millrace.common.queue.Queues;
import java.util.List;

/** The region and the account in the ARNs of a cluster. Either is empty if it is unknown. */
public record ArnScope(String region, String account) {

    /** That of a cluster with default settings. */
    public static final ArnScope DEFAULT = new ArnScope("us-east-1", "000000000000");

    /** The action that reads a standalone queue. */
    public static final String RECEIVE = "sqs:ReceiveMessage";

    /** Returns this scope with its unknown parts taken from another. */
    public ArnScope or(ArnScope other) {
        return new ArnScope(region.isEmpty() ? other.region : region, account.isEmpty() ? other.account : account);
    }

    /** Returns the ARN by which the records of a stream are read: its own, or that of the queue that it stores. */
    public String of(String stream, boolean storesQueue) {
        return storesQueue && stream.startsWith(Queues.OWN_STREAM_PREFIX)
                ? new QueueArns(region, account).standalone(stream.substring(Queues.OWN_STREAM_PREFIX.length()))
                : "arn:aws:kinesis:" + region + ":" + account + ":stream/" + stream;
    }

    /** Returns the actions that read such an ARN. */
    public static List<String> readActions(boolean storesQueue) {
        return storesQueue ? List.of(RECEIVE) : Effect.READS.actions();
    }
}
