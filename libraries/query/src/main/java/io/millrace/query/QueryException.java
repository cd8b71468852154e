package io.millrace.query;

/** A query has no result for a document. The query itself cannot catch this. */
public final class QueryException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** Why there is no result. */
    public enum Kind {
        /** The document is not JSON. */
        NOT_JSON,
        /** The query raised an error, as jq would. */
        ERROR,
        /** The query needs more steps, memory or depth than it may have. */
        LIMIT
    }

    private final Kind kind;

    QueryException(Kind kind, String reason) {
        super(reason, null, false, false);
        this.kind = kind;
    }

    /** Why there is no result. */
    public Kind kind() {
        return kind;
    }
}
