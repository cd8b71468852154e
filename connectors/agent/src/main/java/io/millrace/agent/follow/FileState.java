package io.millrace.agent.follow;

/**
 * What is kept of a file that is followed.
 *
 * @param number names it among the flow's files, in the order in which they are read
 * @param path where it was last
 * @param series names the files that one log has had, one after the other
 * @param size bytes when it was last looked at
 * @param retired its log goes on in another file
 * @param goneMillis when it was first missed, since the epoch; 0 = it is there
 */
public record FileState(
        long number, FileId id, String path, String series, Mark mark, long size, boolean retired, long goneMillis) {}
