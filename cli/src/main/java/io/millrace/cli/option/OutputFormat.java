package io.millrace.cli.option;

/** How results are written. */
enum OutputFormat {
    /** Aligned columns for people. */
    TABLE,
    /** JSON for programs. */
    JSON
}
