package io.millrace.common.file;

import java.nio.file.Files;
import java.nio.file.Path;

/** Paths as people write them where no shell has read them: in settings, in variables of containers, after {@code --option=}. */
public final class UserPath {

    private UserPath() {}

    /** The path; {@code ~} at its beginning is the home directory, unless there is something under just that name. */
    public static Path of(String text) {
        Path path = Path.of(text);
        boolean atHome = path.getNameCount() > 0
                && !path.isAbsolute()
                && path.getName(0).toString().equals("~");
        if (!atHome || Files.exists(path)) {
            return path;
        }
        Path home = Path.of(System.getProperty("user.home"));
        return path.getNameCount() == 1 ? home : home.resolve(path.subpath(1, path.getNameCount()));
    }
}
