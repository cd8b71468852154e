package io.millrace.backup;

import io.millrace.backup.place.Patience;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.common.env.Environment;

/** Tells a person how far a backup or a restore is. */
public interface Narrator {

    Environment environment();

    /** Reports a finished step, or something that the person should know. */
    void say(String line);

    /** Reports the result. */
    void result(String line);

    /** Returns a progress bar that counts bytes. It must be closed before the next line. */
    ProgressDisplay bytes(String label);

    /** Returns the way in which the command waits for a failing store. */
    default Patience patience() {
        return new Patience(environment(), this::say);
    }
}
