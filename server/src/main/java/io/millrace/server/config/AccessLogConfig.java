package io.millrace.server.config;

import java.nio.file.Path;
import java.util.Optional;

/** The access log. */
public record AccessLogConfig(
        @Setting(
                doc = "The directory for `access.log` and its rotated files. The log contains one line of JSON"
                        + " for each administrative request and each rejected request. The default is `access-log`"
                        + " in `data.dir`.")
        Optional<Path> dir,

        @Setting(
                doc = "If `true`, the log also contains a line, with the number of requests, for each minute in"
                        + " which a caller wrote or read records. Not every line can name the stream; see"
                        + " [Security](../operate/access-log.md).",
                fallback = "false")
        boolean data,

        @Setting(doc = "The size at which the log file is rotated.", fallback = "10MiB")
        DataSize fileSize,

        @Setting(doc = "The number of rotated files to keep.", fallback = "10")
        int files) {

    public AccessLogConfig {
        Check.between(new DataSize(64 << 10), DataSize.mib(10 << 10), "file-size", fileSize);
        Check.between(1, 1_000, "files", files);
    }
}
