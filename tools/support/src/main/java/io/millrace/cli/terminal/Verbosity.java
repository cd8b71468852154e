package io.millrace.cli.terminal;

/** How much a command says besides its result. */
public enum Verbosity {
    /** The result only. */
    QUIET,
    /** Progress and remarks too. */
    NORMAL,
    /** Stack traces of failures too. */
    VERBOSE
}
