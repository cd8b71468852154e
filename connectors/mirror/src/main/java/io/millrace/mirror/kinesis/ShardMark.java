package io.millrace.mirror.kinesis;

/**
 * What a shard's copy remembers between runs, as its source position. Pure.
 *
 * @param copied the source's sequence number of the last record in the copy, or empty
 * @param verifiedOffset the offset up to which the copy was found equal to the source
 * @param verified the source's sequence number of the record before that offset, or empty
 */
record ShardMark(String copied, long verifiedOffset, String verified) {
    private static final int MAX_LENGTH = 256;

    static ShardMark parse(String position) {
        String[] fields = position.split(" ", -1);
        return fields.length == 3
                ? new ShardMark(fields[0], Long.parseLong(fields[1]), fields[2])
                : new ShardMark(position, 0, "");
    }

    String format() {
        String whole = copied + " " + verifiedOffset + " " + verified;
        return verifiedOffset == 0 || whole.length() > MAX_LENGTH ? copied : whole;
    }
}
