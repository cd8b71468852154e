package io.millrace.node.rig;

import io.millrace.common.file.FileTree;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The directories, files and hard links that a crash has left. Paths are relative to the disk's directory. */
public final class CrashState {

    private final Set<String> directories = new TreeSet<>();
    private final Map<String, ByteBuffer> files = new TreeMap<>();

    /** The first name of a file, by each of its further ones. */
    private final Map<String, String> links = new TreeMap<>();

    CrashState() {}

    void addDirectory(String path) {
        directories.add(path);
    }

    void addFile(String path, byte[] contents, int length) {
        files.put(path, ByteBuffer.wrap(contents, 0, length));
    }

    void addLink(String path, String existing) {
        links.put(path, existing);
    }

    /** Returns the size of each file, and -1 for each directory. Files only grow, so this tells the states of one run apart. */
    public Map<String, Integer> sizes() {
        Map<String, Integer> sizes = new TreeMap<>();
        directories.forEach(path -> sizes.put(path, -1));
        files.forEach((path, contents) -> sizes.put(path, contents.remaining()));
        links.forEach((path, existing) -> sizes.put(path, files.get(existing).remaining()));
        return sizes;
    }

    /** Replaces the contents of a directory. */
    public void writeTo(Path root) throws IOException {
        FileTree.delete(root);
        Files.createDirectories(root);
        for (String path : directories) {
            Files.createDirectory(root.resolve(path));
        }
        for (Map.Entry<String, ByteBuffer> file : files.entrySet()) {
            try (FileChannel channel = FileChannel.open(
                    root.resolve(file.getKey()), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                for (ByteBuffer rest = file.getValue().duplicate(); rest.hasRemaining(); ) {
                    channel.write(rest);
                }
            }
        }
        for (Map.Entry<String, String> link : links.entrySet()) {
            Files.createLink(root.resolve(link.getKey()), root.resolve(link.getValue()));
        }
    }
}
