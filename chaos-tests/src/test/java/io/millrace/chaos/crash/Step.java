package io.millrace.chaos.crash;

import io.millrace.chaos.crash.Operation.Type;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.function.Predicate;

/**
 * The steps that scenarios claim to cover, and how each appears in a trace. They are recognized by the layout of the files,
 * because that is what a crash interrupts.
 */
enum Step {
    ROLL(is(Type.RENAME, ".*/current/log_[0-9]+-[0-9]+")),
    PURGE(is(Type.UNLINK, ".*/current/log_[0-9]+-[0-9]+")),
    TRUNCATION(is(Type.TRUNCATE, ".*/current/log_[0-9]+-[0-9]+")),
    VOTE(is(Type.WRITE, ".*/current/raft-meta.tmp").and(Step::namesCandidate)),
    INSTALLATION(is(Type.RENAME, ".*/raft-meta.conf").and(call -> call.source().endsWith("/installation"))),
    FLUSH(is(Type.CREATE, ".*/db/[0-9]+\\.sst")),
    BLOB(is(Type.CREATE, ".*/db/[0-9]+\\.blob")),
    PACK(is(Type.CREATE, ".*/db/packs/.*\\.pack")),
    ADOPTION(call -> call.source().endsWith(".log") && call.path().matches(".*/db/packs/.*\\.pack")),
    LOG_FILE_DELETION(is(Type.UNLINK, ".*/db/entries/.*\\.log")),
    PACK_DELETION(is(Type.UNLINK, ".*/db/packs/.*\\.pack")),
    REUSED_BACKUP_FILE(is(Type.LINK, "backups/.*")),
    FINISHED_BACKUP(is(Type.RENAME, "backups/[^/]*")),
    FINISHED_RESTORE(is(Type.UNLINK, "data/restore-unfinished"));

    // The predicates have no state.
    @SuppressWarnings("ImmutableEnumChecker")
    private final Predicate<Operation> matches;

    Step(Predicate<Operation> matches) {
        this.matches = matches;
    }

    long countIn(Trace trace) {
        return trace.own().stream().filter(matches).count();
    }

    private static Predicate<Operation> is(Type type, String path) {
        return call -> call.type() == type && call.path().matches(path);
    }

    private static boolean namesCandidate(Operation write) {
        return new String(write.data(), StandardCharsets.ISO_8859_1).contains("votedFor=node");
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
