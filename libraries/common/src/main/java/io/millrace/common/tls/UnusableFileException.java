package io.millrace.common.tls;

import java.io.IOException;
import java.nio.file.Path;

/** A file of certificates or keys that cannot be used; the message names it and says why. */
public final class UnusableFileException extends IOException {

    private static final long serialVersionUID = 1L;

    UnusableFileException(Path file, String problem) {
        super(file + " " + problem);
    }

    UnusableFileException(Path file, String problem, Exception cause) {
        super(file + " " + problem, cause);
    }
}
