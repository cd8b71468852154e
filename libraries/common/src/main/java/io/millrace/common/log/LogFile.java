package io.millrace.common.log;

import java.nio.file.Path;

/**
 * A file of the log that is not written any more.
 *
 * @param path where it is now
 * @param first index of its first entry
 * @param last index of its last entry
 */
public record LogFile(Path path, long first, long last) {}
