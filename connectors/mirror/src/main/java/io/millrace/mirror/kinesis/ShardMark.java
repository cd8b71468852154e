package io.millrace.mirror.kinesis;

/**
 * What a shard's copy remembers between runs, as its source position. Pure.
 *
 * @param copied the source's sequence number of the last record in the copy, or empty
 * @param verifiedOffset the offset up to which the copy was found equal to the source
 * @param verified the source's sequence number of the record before that offset, or empty
 * @param incomplete whether records may have expired at the source before they were copied
 * @param schemas what is known about the schemas of all records in the copy
 */
record ShardMark(String copied, long verifiedOffset, String verified, boolean incomplete, Schemas schemas) {
    private static final int MAX_LENGTH = 256;

    /** It precedes the offset, where version 0.1.0 reads it as a sign. A fourth field would stop that version. */
    private static final String INCOMPLETE = "+";

    /** Each is stored as leading zeros of the offset. Earlier versions, which check no schemas, read over them and write none. */
    enum Schemas {
        UNCHECKED(""),
        /** No record names a schema of Glue. */
        UNUSED("0"),
        /** Some do, and the cluster had all of those schemas. */
        FOUND("00");

        private final String zeros;

        Schemas(String zeros) {
            this.zeros = zeros;
        }
    }

    static ShardMark parse(String position) {
        String[] fields = position.split(" ", -1);
        if (fields.length != 3) {
            return new ShardMark(position, 0, "", false, Schemas.UNCHECKED);
        }
        long offset = Long.parseLong(fields[1]);
        String digits = fields[1].replace(INCOMPLETE, "");
        Schemas schemas = digits.equals(Schemas.FOUND.zeros + offset)
                ? Schemas.FOUND
                : digits.equals(Schemas.UNUSED.zeros + offset) ? Schemas.UNUSED : Schemas.UNCHECKED;
        return new ShardMark(fields[0], offset, fields[2], fields[1].startsWith(INCOMPLETE), schemas);
    }

    String format() {
        String flags = (incomplete ? INCOMPLETE : "") + (copied.isEmpty() ? "" : schemas.zeros);
        String whole = copied + " " + flags + verifiedOffset + " " + verified;
        String unverified = flags.isEmpty() ? copied : copied + " " + flags + "0 ";
        return verifiedOffset == 0 || whole.length() > MAX_LENGTH ? unverified : whole;
    }
}
