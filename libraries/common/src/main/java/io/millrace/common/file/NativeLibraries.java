package io.millrace.common.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Chooses where jars unpack their native libraries. That is the temporary directory, unless it cannot hold executable files, as on
 * hardened servers. The cache directory then takes its place. Thread-safe.
 */
public final class NativeLibraries {

    /** LZ4 has no such property, but falls back to its Java implementation. */
    private static final List<String> DIRECTORY_PROPERTIES = List.of(
            "io.netty.native.workdir",
            "io.grpc.netty.shaded.io.netty.native.workdir",
            "org.apache.ratis.thirdparty.io.netty.native.workdir",
            "org.xerial.snappy.tempdir",
            "ZstdTempFolder");

    private static final Path TEMPORARY = Path.of(System.getProperty("java.io.tmpdir", ""));

    private static final Path DIRECTORY = allowsExecutables(TEMPORARY)
            ? TEMPORARY
            : cache().filter(NativeLibraries::allowsExecutables).orElse(TEMPORARY);

    private NativeLibraries() {}

    /** Returns the chosen directory, which is the temporary one if neither is suitable. */
    public static Path directory() {
        return DIRECTORY;
    }

    /** Directs libraries to that directory, unless the user has chosen another. A program calls this before it uses them. */
    public static void configure() {
        DIRECTORY_PROPERTIES.forEach(name -> System.getProperties().putIfAbsent(name, DIRECTORY.toString()));
    }

    /** Returns the directory in which an installation also keeps its class-data archive. systemd sets the first variable. */
    private static Optional<Path> cache() {
        return variable("CACHE_DIRECTORY")
                .or(() -> variable("XDG_CACHE_HOME").map(cache -> cache.resolve("millrace")))
                .or(() -> variable("HOME").map(home -> home.resolve(".cache/millrace")));
    }

    private static Optional<Path> variable(String name) {
        try {
            return Optional.ofNullable(System.getenv(name)).map(Path::of).filter(Path::isAbsolute);
        } catch (InvalidPathException notInTheLocalesCharacterSet) {
            return Optional.empty();
        }
    }

    /** On a file system that is mounted with noexec, no file is executable, whatever its mode. */
    private static boolean allowsExecutables(Path directory) {
        try {
            if (!Files.isDirectory(directory)) {
                Files.createDirectories(directory);
            }
            Path probe = Files.createTempFile(directory, "millrace-", ".probe");
            try {
                return probe.toFile().setExecutable(true) && Files.isExecutable(probe);
            } finally {
                Files.delete(probe);
            }
        } catch (IOException notWritable) {
            return false;
        }
    }
}
