package io.millrace.local;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Loaded classes of a server in a file beside its jar (a class data archive of the JVM): servers start in little more than half the
 * time with it, and do everything for the first time sooner. A server writes it at its end, when there is none of this jar yet.
 *
 * @param file where it lies; empty where none can: the JVM archives from jars alone
 * @param isMissing whether a server shall write it
 */
record ClassArchive(Optional<Path> file, boolean isMissing) {

    /** What the server that writes it calls it until it is whole. */
    private static final String UNFINISHED = "classes.jsa";

    private static final String QUIET = "-Xlog:cds=off,cds+dynamic=off";

    /** The archive of a jar that names its libraries itself. */
    static ClassArchive of(String classPath, String javaVersion) {
        Path jar = Path.of(classPath).toAbsolutePath();
        boolean possible = !classPath.contains(File.pathSeparator)
                && classPath.endsWith(".jar")
                && Files.isWritable(jar.getParent());
        if (!possible) {
            return new ClassArchive(Optional.empty(), false);
        }
        String name = jar.getFileName().toString().replaceAll("\\.jar$", "") + "-server-java" + javaVersion + ".jsa";
        Path file = jar.resolveSibling(name);
        return new ClassArchive(Optional.of(file), !isNewest(file, jar));
    }

    /** The JVM takes no archive of jars that have changed since. */
    private static boolean isNewest(Path file, Path jar) {
        Path libraries = jar.resolveSibling("lib");
        try (Stream<Path> jars =
                Stream.concat(Stream.of(jar), Files.isDirectory(libraries) ? Files.list(libraries) : Stream.of())) {
            long written = file.toFile().lastModified();
            return jars.allMatch(it -> it.toFile().lastModified() < written);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list " + libraries, e);
        }
    }

    /** Options of the JVM of a server. */
    List<String> options(boolean writes) {
        if (file.isEmpty()) {
            return List.of();
        }
        if (isMissing) {
            return writes ? List.of("-XX:ArchiveClassesAtExit=" + UNFINISHED, QUIET) : List.of();
        }
        return List.of("-XX:SharedArchiveFile=" + file.get(), "-Xshare:auto", QUIET);
    }

    /**
     * Takes what a server has written that ended in order; without effect when it has not.
     *
     * @param log of that server; the other file lies beside it
     */
    void take(Path log) {
        Path written = log.resolveSibling(UNFINISHED);
        if (file.isPresent() && Files.exists(written)) {
            try {
                Files.move(written, file.get(), StandardCopyOption.REPLACE_EXISTING);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot keep the classes of a server in " + file.get(), e);
            }
        }
    }
}
