package io.millrace.formats.record;

/** Indicates that one record cannot be decoded or encoded. The message is a clause that follows a colon. */
public final class BadRecordException extends Exception {

    private static final long serialVersionUID = 1L;
    private static final int MAX_PATH_CHARS = 200;

    private final String problem;
    private final String path;

    public BadRecordException(String problem) {
        this(problem, "");
    }

    private BadRecordException(String problem, String path) {
        super(path.isEmpty() ? problem : "field '" + path + "': " + problem, null, false, false);
        this.problem = problem;
        this.path = path;
    }

    /** Returns the same failure, as one inside a field. */
    BadRecordException within(String field) {
        return path.length() > MAX_PATH_CHARS
                ? this
                : new BadRecordException(problem, path.isEmpty() ? field : field + "." + path);
    }
}
