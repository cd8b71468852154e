package io.millrace.controller.status;

import java.util.Collection;
import java.util.List;
import java.util.Locale;

/**
 * One sentence of the cluster's status. The status and the gauge {@code millrace_status_findings} are made from the same list of
 * findings, and the alert rule names no kinds except those with an alert of their own. A new kind therefore raises an alert
 * without further work, unless it is declared a {@link Level#NOTE}.
 */
public record Finding(Kind kind, String text) {

    /** How much a finding matters. */
    public enum Level {
        /** The cluster is unhealthy. */
        PROBLEM,
        /** The cluster is healthy, but an operator should act. Nothing that waits for health waits for this. */
        WARNING,
        /** Nothing needs to be done, and no alert fires. */
        NOTE;

        /** Returns the value of the gauge's label. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** What a finding is about. Each kind has a row in docs/operate/alerts.md. */
    public enum Kind {
        REPLICATION(Level.PROBLEM),
        ABSENT_NODE(Level.PROBLEM),
        NODE(Level.PROBLEM),
        CLOCK(Level.PROBLEM),
        REPLICA_GROUP(Level.PROBLEM),
        LOST_RECORDS(Level.PROBLEM),
        TIER(Level.PROBLEM),
        DATA_KEY(Level.PROBLEM),
        COMPACTION(Level.PROBLEM),
        SLOW_CHANGE(Level.PROBLEM),
        CONTROLLER(Level.PROBLEM),
        MIRROR(Level.PROBLEM),
        ERASURE(Level.PROBLEM),
        CERTIFICATE_EXPIRY(Level.PROBLEM),
        REJECTED_WRITES(Level.PROBLEM),
        HELD_RECORDS(Level.WARNING),
        CERTIFICATE(Level.WARNING),
        HEAP(Level.WARNING),
        PRESSURE(Level.WARNING),
        BALANCER(Level.WARNING),
        PLACEMENT(Level.WARNING),
        EARLY_PURGE(Level.WARNING),
        BACKUP(Level.WARNING),
        PRUNING(Level.WARNING),
        SLOW_ERASURE(Level.WARNING),
        RESTORE(Level.WARNING),
        IDLE_GROUPS(Level.WARNING),
        AUTHOR(Level.WARNING),
        METADATA_MEMORY(Level.WARNING),
        RETENTION_GRACE(Level.NOTE),
        DELETED_STREAMS(Level.NOTE);

        private final Level level;

        Kind(Level level) {
            this.level = level;
        }

        public Level level() {
            return level;
        }

        /** Returns the value of the gauge's label. */
        public String label() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        /** Returns a finding of this kind. */
        public Finding of(String text) {
            return new Finding(this, text);
        }

        /** Returns a finding of this kind for each sentence. */
        public List<Finding> ofAll(Collection<String> texts) {
            return texts.stream().map(this::of).toList();
        }
    }
}
