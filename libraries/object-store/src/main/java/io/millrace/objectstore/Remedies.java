package io.millrace.objectstore;

/** Tells the user how to fix a problem. The store describes what went wrong; only its caller knows which settings or flags configure it. */
@FunctionalInterface
public interface Remedies {

    /** Returns an instruction such as "check --s3-endpoint", or an empty string if there is none. */
    String of(Problem problem);
}
