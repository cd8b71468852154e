package io.millrace.mirror.migration;

/**
 * How far a migration has come.
 *
 * @param records the records that this run has copied
 * @param bytes their stored size
 * @param behind what remains to be copied, for people, such as "1200 offsets of topic orders"; empty if the copy has caught up
 * @param obstacle what else prevents a promotion, such as "group billing has members at the source"; otherwise empty
 * @param active what has got new records at the source since the previous step, such as "topic orders"; otherwise empty
 */
public record Progress(long records, long bytes, String behind, String obstacle, String active) {
    public static final Progress NONE = new Progress(0, 0, "", "", "");

    public boolean isCaughtUp() {
        return behind.isEmpty();
    }
}
