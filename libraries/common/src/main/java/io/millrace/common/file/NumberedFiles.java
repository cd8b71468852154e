package io.millrace.common.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** Rotates log files. Logback's own policies cannot, because they read characters of a path, such as %, as a pattern. */
public final class NumberedFiles {

    private NumberedFiles() {}

    /**
     * Renames FILE to FILE.1, FILE.1 to FILE.2, and so on. Only the file's writer may call this.
     *
     * @param kept the highest number, which is at least 1
     */
    public static void rotate(Path file, int kept) throws IOException {
        for (int number = kept; number > 0; number--) {
            Path newer = number == 1 ? file : numbered(file, number - 1);
            if (Files.exists(newer)) {
                Files.move(newer, numbered(file, number), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    private static Path numbered(Path file, int number) {
        return file.resolveSibling(file.getFileName() + "." + number);
    }
}
