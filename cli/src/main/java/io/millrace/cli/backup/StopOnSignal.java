package io.millrace.cli.backup;

import io.millrace.backup.Backup;
import io.millrace.backup.BackupJob;
import io.millrace.cli.terminal.Terminal;
import io.millrace.common.env.DaemonThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Gives a backup the time to release the cluster and to tidy its folder when the process gets SIGTERM or Ctrl-C. */
final class StopOnSignal {

    /** Kubernetes kills a container 30 seconds after SIGTERM. */
    private static final Duration GRACE = Duration.ofSeconds(25);

    private StopOnSignal() {}

    static Backup run(BackupJob job, BackupJob.Options options, Terminal terminal) throws IOException {
        CountDownLatch ended = new CountDownLatch(1);
        Thread hook = new Thread(() -> stop(job, ended, terminal), "millrace-stop-backup");
        Runtime.getRuntime().addShutdownHook(hook);
        try {
            return job.run(options);
        } finally {
            try {
                Runtime.getRuntime().removeShutdownHook(hook);
            } catch (IllegalStateException exiting) {
                ended.countDown();
            }
        }
    }

    private static void stop(BackupJob job, CountDownLatch ended, Terminal terminal) {
        terminal.err().println("millrace: stopping the backup; the next one reuses the records that it has stored");
        terminal.err().flush();
        // The cluster may not respond, and the job may be waiting for its store.
        DaemonThreads.numbered("millrace-release-backup-").newThread(job::stop).start();
        try {
            if (!ended.await(GRACE.toSeconds(), TimeUnit.SECONDS)) {
                terminal.err()
                        .println("millrace: the unfinished backup is left; the next backup with --keep deletes it");
                terminal.err().flush();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
