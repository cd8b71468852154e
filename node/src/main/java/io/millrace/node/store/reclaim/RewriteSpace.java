package io.millrace.node.store.reclaim;

import io.millrace.common.file.SpaceBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Decides how much of the disk a job may use to rewrite a file that it then deletes. */
final class RewriteSpace {

    private RewriteSpace() {}

    /** Deleting a file frees nothing while the log or a checkpoint has a link to it, so its rewrite gets only spare space. */
    static SpaceBudget.Priority priorityOf(Path file) {
        try {
            return Files.getAttribute(file, "unix:nlink") instanceof Integer links && links > 1
                    ? SpaceBudget.Priority.SPARE
                    : SpaceBudget.Priority.ESSENTIAL;
        } catch (IOException | UnsupportedOperationException unknown) {
            return SpaceBudget.Priority.ESSENTIAL;
        }
    }
}
