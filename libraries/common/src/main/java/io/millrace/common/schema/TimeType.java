package io.millrace.common.schema;

/** What a number counts, according to a logical type of Avro, Kafka Connect or Debezium. */
public record TimeType(Kind kind, EpochUnit unit) {

    public enum Kind {
        DATE,
        /** A point in time. */
        TIMESTAMP,
        /** A date and time without a zone. */
        LOCAL_TIMESTAMP,
        /** A database's date and time without a zone, which Debezium presents as UTC. */
        DATABASE_TIMESTAMP,
        /** The time since midnight. PostgreSQL has 24:00:00, and MySQL has negative times and times beyond a day. */
        TIME,
        DURATION
    }

    /** Returns whether the number counts from 1970. */
    public boolean isSinceEpoch() {
        return kind != Kind.TIME && kind != Kind.DURATION;
    }
}
