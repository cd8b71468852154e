package io.millrace.server.config;

/** Log output, on standard output. */
public record LogConfig(
        @Setting(doc = "The minimum severity of Millrace's own log messages.", fallback = "info", live = true)
        LogLevel level,

        @Setting(
                doc = "The log format. `text` writes short, human-readable lines, and `json` writes one JSON"
                        + " object per line.",
                fallback = "text")
        LogFormat format) {}
