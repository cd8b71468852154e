package io.millrace.mirror.kinesis;

/**
 * What a shard's copy remembers between runs, as its source position. Pure.
 *
 * @param copied the source's sequence number of the last record in the copy, or empty
 * @param verifiedOffset the offset up to which the copy was found equal to the source
 * @param verified the source's sequence number of the record before that offset, or empty
 * @param incomplete whether records may have expired at the source before they were copied
 */
record ShardMark(String copied, long verifiedOffset, String verified, boolean incomplete) {
    private static final int MAX_LENGTH = 256;

    /** It precedes the offset, where version 0.1.0 reads it as a sign. A fourth field would stop that version. */
    private static final String INCOMPLETE = "+";

    static ShardMark parse(String position) {
        String[] fields = position.split(" ", -1);
        return fields.length == 3
                ? new ShardMark(fields[0], Long.parseLong(fields[1]), fields[2], fields[1].startsWith(INCOMPLETE))
                : new ShardMark(position, 0, "", false);
    }

    String format() {
        String whole = copied + " " + (incomplete ? INCOMPLETE : "") + verifiedOffset + " " + verified;
        String unverified = incomplete ? copied + " " + INCOMPLETE + "0 " : copied;
        return verifiedOffset == 0 || whole.length() > MAX_LENGTH ? unverified : whole;
    }
}
