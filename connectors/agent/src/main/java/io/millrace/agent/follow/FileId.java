package io.millrace.agent.follow;

/**
 * What a file is while it exists, whatever its name. A number may be given to another file later.
 *
 * @param device file system
 * @param inode number there
 */
public record FileId(long device, long inode) {}
