package io.millrace.common.tls;

import io.millrace.common.error.SafeText;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A value that is read from files again and again. What cannot be read, or should not be used, never replaces what was good;
 * each reason is said once. One thread at a time looks, any may ask.
 */
final class Renewed<T> {

    private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);

    private final Source<T> source;
    private final Function<T, Optional<String>> objection;
    private volatile T value;
    private volatile String problem;

    /** Where the value comes from. */
    interface Source<T> {

        /** Reads it all; the same contents give equal values. */
        T read() throws UnusableFileException;
    }

    /**
     * Reads the first value, which is used in any case: there is no better one.
     *
     * @param objection what speaks against a value now, with the file's name
     * @throws UnusableFileException when there is none
     */
    Renewed(Source<T> source, Function<T, Optional<String>> objection) throws UnusableFileException {
        this.source = source;
        this.objection = objection;
        value = source.read();
        problem = objection.apply(value).orElse("");
        if (!problem.isEmpty()) {
            LOG.warn("{}; it is used because there is no other", SafeText.of(problem));
        }
    }

    T value() {
        return value;
    }

    /** Why the files' present contents are not in use, or should not be; empty when all is well. */
    String problem() {
        return problem;
    }

    /** Reads again; true when there is a new value. */
    boolean look() {
        T found;
        try {
            found = source.read();
        } catch (UnusableFileException e) {
            keep(String.valueOf(e.getMessage()));
            return false;
        }
        Optional<String> why = objection.apply(found);
        if (why.isPresent()) {
            keep(why.get());
            return false;
        }
        problem = "";
        if (found.equals(value)) {
            return false;
        }
        value = found;
        return true;
    }

    private void keep(String why) {
        if (!why.equals(problem)) {
            LOG.warn("{}; the previously loaded version stays in use", SafeText.of(why));
        }
        problem = why;
    }
}
