package io.millrace.common.file;

import java.io.IOException;

/** A file is no text that can be read. The message continues a sentence or a line that begins with the file's name. */
public final class UnreadableTextException extends IOException {

    private static final long serialVersionUID = 1L;

    /** @param before the text up to the bad place */
    UnreadableTextException(String before, String problem) {
        super("line " + (before.chars().filter(c -> c == '\n').count() + 1) + " " + problem
                + "; save the file as UTF-8");
    }
}
