package io.millrace.mirror.migration;

import java.util.List;

/**
 * A result of the check that precedes a migration.
 *
 * @param text complete sentences that name the subject and, for a problem, the fix
 */
public record Finding(Kind kind, String text) {
    /** What a finding means for the migration. */
    public enum Kind {
        /** Says what is copied. */
        NOTE,
        /** Something does not carry over, and the migration can proceed without it. */
        WARNING,
        /** The migration does not start. */
        ERROR
    }

    /** Throws a {@link MigrationException} with the errors among the findings, if there are any. */
    public static void requireNoError(List<Finding> findings) {
        List<String> errors = findings.stream()
                .filter(finding -> finding.kind() == Kind.ERROR)
                .map(Finding::text)
                .toList();
        if (!errors.isEmpty()) {
            throw new MigrationException(String.join("\n", errors));
        }
    }

    public static Finding note(String text) {
        return new Finding(Kind.NOTE, text);
    }

    public static Finding warning(String text) {
        return new Finding(Kind.WARNING, text);
    }

    public static Finding error(String text) {
        return new Finding(Kind.ERROR, text);
    }
}
