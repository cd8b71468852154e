package io.millrace.chaos.crash;

import io.millrace.chaos.crash.Operation.Call;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.function.Predicate;

/**
 * The steps that scenarios claim to cover, and how each appears in a trace. They are recognized by the layout of the files,
 * because that is what a crash interrupts.
 */
enum Step {
    ROLL(is(Call.RENAME, ".*/current/log_[0-9]+-[0-9]+")),
    PURGE(is(Call.UNLINK, ".*/current/log_[0-9]+-[0-9]+")),
    TRUNCATION(is(Call.TRUNCATE, ".*/current/log_[0-9]+-[0-9]+")),
    VOTE(is(Call.WRITE, ".*/current/raft-meta.tmp").and(Step::namesCandidate)),
    INSTALLATION(is(Call.RENAME, ".*/raft-meta.conf")
            .and(operation -> operation.source().endsWith("/installation"))),
    FLUSH(is(Call.CREATE, ".*/db/[0-9]+\\.sst")),
    BLOB(is(Call.CREATE, ".*/db/[0-9]+\\.blob")),
    PACK(is(Call.CREATE, ".*/db/packs/.*\\.pack")),
    LOG_FILE_DELETION(is(Call.UNLINK, ".*/db/entries/.*\\.log")),
    PACK_DELETION(is(Call.UNLINK, ".*/db/packs/.*\\.pack")),
    REUSED_BACKUP_FILE(is(Call.LINK, "backups/.*")),
    FINISHED_BACKUP(is(Call.RENAME, "backups/[^/]*")),
    FINISHED_RESTORE(is(Call.UNLINK, "data/restore-unfinished"));

    // The predicates have no state.
    @SuppressWarnings("ImmutableEnumChecker")
    private final Predicate<Operation> matches;

    Step(Predicate<Operation> matches) {
        this.matches = matches;
    }

    long countIn(Trace trace) {
        return trace.own().stream().filter(matches).count();
    }

    private static Predicate<Operation> is(Call type, String path) {
        return operation -> operation.type() == type && operation.path().matches(path);
    }

    private static boolean namesCandidate(Operation write) {
        return new String(write.data(), StandardCharsets.ISO_8859_1).contains("votedFor=node");
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
