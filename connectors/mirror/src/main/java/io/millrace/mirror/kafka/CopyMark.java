package io.millrace.mirror.kafka;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a partition's copy remembers between runs, as the source position of its open shard. Offsets are the partition's. Pure.
 *
 * @param end the offset at which the copy ended when this was stored
 * @param leaderEpoch Kafka's leader epoch at that offset, which reveals a truncation; -1 if it is unknown
 * @param verified the offset up to which the copy was found equal to Kafka
 * @param completeMillis a time at which the copy had all records of Kafka, or had none yet
 * @param doubted whether the copy may have missed a tombstone, which only a verification can rule out
 * @param bytes the stored size of the copy, which is an estimate once it was trimmed while it had no size limit
 * @param skipped the number of records that were left out because of their size
 */
record CopyMark(
        long end, int leaderEpoch, long verified, long completeMillis, boolean doubted, long bytes, long skipped) {
    static final CopyMark NONE = new CopyMark(0, -1, 0, 0, false, 0, 0);

    private static final Pattern FORMAT =
            Pattern.compile("kafka (\\d+) (-?\\d+) (\\d+) (\\d+) (true|false) (\\d+) (\\d+)");

    static Optional<CopyMark> parse(String position) {
        return Optional.of(FORMAT.matcher(position))
                .filter(Matcher::matches)
                .map(fields -> new CopyMark(
                        Long.parseLong(fields.group(1)),
                        Integer.parseInt(fields.group(2)),
                        Long.parseLong(fields.group(3)),
                        Long.parseLong(fields.group(4)),
                        Boolean.parseBoolean(fields.group(5)),
                        Long.parseLong(fields.group(6)),
                        Long.parseLong(fields.group(7))));
    }

    String format() {
        return "kafka " + end + " " + leaderEpoch + " " + verified + " " + completeMillis + " " + doubted + " " + bytes
                + " " + skipped;
    }
}
