package io.millrace.cli.queue;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.QueueSettings;

/** How a queue that SQS creates differs from a standalone queue with Millrace's defaults. */
final class SqsDefaults {

    private static final String FIFO = ".fifo";

    private SqsDefaults() {}

    /** Returns the settings that SQS would give a queue, and rejects those that it cannot express. */
    static QueueSettings settings(String name, boolean ordered, QueueOptions options) {
        if (ordered && !isFifo(name)) {
            throw CommandFailure.usage(
                    "with --sqs, the name of an ordered queue must end in .fifo; use " + name + FIFO);
        }
        if (options.limitsReceives() != options.hasDeadLetterQueue()) {
            throw CommandFailure.usage(
                    "with --sqs, give both --max-receives and --dead-letter-queue, as in a redrive policy, or neither");
        }
        QueueSettings settings = options.settings().withOrdered(isFifo(name));
        return options.hasMaxReceives() ? settings : settings.withMaxReceiveCount(0);
    }

    /** Clients of SQS expect a queue with such a name to be ordered. */
    static boolean isFifo(String name) {
        return name.endsWith(FIFO);
    }
}
