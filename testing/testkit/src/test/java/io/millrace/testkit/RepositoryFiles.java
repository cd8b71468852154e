package io.millrace.testkit;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The files of this repository, for the tests that compare a list in {@code .ci} with them. */
public final class RepositoryFiles {
    public static final Path ROOT = Path.of("..", "..");

    private RepositoryFiles() {}

    /** Returns the paths as Git prints them, without hidden directories and those that builds make. */
    public static List<String> paths() {
        List<String> paths = new ArrayList<>();
        add(ROOT.toFile(), "", paths);
        return paths;
    }

    private static void add(File directory, String prefix, List<String> paths) {
        for (File file : directory.listFiles()) {
            if (!file.isDirectory()) {
                paths.add(prefix + file.getName());
            } else if (!file.getName().matches("target|node_modules|\\..*")) {
                add(file, prefix + file.getName() + "/", paths);
            }
        }
    }

    /** Returns the source code of the test classes by their simple names. That of namesakes is joined. */
    public static Map<String, String> testSources() throws IOException {
        Map<String, String> sources = new HashMap<>();
        for (String path : paths()) {
            if (path.matches(".*(IT|Test)\\.java")) {
                String name = path.substring(path.lastIndexOf('/') + 1).replace(".java", "");
                sources.merge(name, Files.readString(ROOT.resolve(path)), String::concat);
            }
        }
        return sources;
    }
}
