package io.millrace.controller.coordination;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.kafkagroup.state.CommandResult;
import io.millrace.controller.table.state.LeaseTable;
import io.millrace.controller.transaction.state.TransactionResult;
import io.millrace.proto.storage.v1.CoordinationRecord;
import java.util.List;
import java.util.Optional;

/** What was decided about a command about consumer groups. */
public sealed interface CoordinationOutcome {

    /** Nothing to change. */
    CoordinationOutcome UNCHANGED = new Accepted(List.of(), Answer.DONE);

    /**
     * The command holds.
     *
     * @param records changes, in order
     * @param answer answer to the caller
     */
    record Accepted(List<CoordinationRecord> records, Answer answer) implements CoordinationOutcome {
        public Accepted {
            records = List.copyOf(records);
        }
    }

    /** The command is refused; nothing changes. */
    record Refused(ErrorCode code, String message) implements CoordinationOutcome {

        /** The refusal on its way to the caller. */
        public MillraceException exception() {
            return new MillraceException(code, message);
        }
    }

    /** What an accepted command answers. */
    sealed interface Answer {

        /** Nothing more to say. */
        Answer DONE = new Done();

        /** Done. */
        record Done() implements Answer {}

        /**
         * Results of checkpoints.
         *
         * @param refusals one per entry, in order; empty = stored
         */
        record Checkpoints(List<Optional<Refused>> refusals) implements Answer {
            public Checkpoints {
                refusals = List.copyOf(refusals);
            }
        }

        /**
         * Leases that were forgotten.
         *
         * @param count how many
         */
        record Forgotten(int count) implements Answer {}

        /**
         * A lease table after the command; before it, when it was deleted.
         *
         * @param table with its items
         */
        record Table(LeaseTable table) implements Answer {}

        /**
         * The results of commands about Kafka groups.
         *
         * @param results one per command, in order
         */
        record KafkaResults(List<CommandResult> results) implements Answer {
            public KafkaResults {
                results = List.copyOf(results);
            }
        }

        /**
         * The results of commands about transactions.
         *
         * @param results one per command, in order
         */
        record TransactionResults(List<TransactionResult> results) implements Answer {
            public TransactionResults {
                results = List.copyOf(results);
            }
        }

        /**
         * Results of writes.
         *
         * @param results one per write, in order
         */
        record Written(List<ItemResult> results) implements Answer {
            public Written {
                results = List.copyOf(results);
            }
        }
    }

    static CoordinationOutcome done(List<CoordinationRecord> records) {
        return new Accepted(records, Answer.DONE);
    }

    static Refused refused(ErrorCode code, String message) {
        return new Refused(code, message);
    }
}
