package io.millrace.delivery.destination;

/** A table or its catalog cannot be used. The message is for users. */
public class TableException extends RuntimeException {

    private static final long serialVersionUID = 1;

    public TableException(String message) {
        super(message);
    }

    public TableException(String message, Throwable cause) {
        super(message, cause);
    }

    /** The table lacks records that precede those of a commit. */
    public static final class Behind extends TableException {

        private static final long serialVersionUID = 1;

        public Behind() {
            super("the table has lost commits or was replaced; the delivery goes on once it has sent what is missing");
        }
    }

    /** Another program has changed the columns of the table, or has replaced it. */
    public static final class Changed extends TableException {

        private static final long serialVersionUID = 1;

        public Changed(String message) {
            super(message);
        }
    }
}
