package io.millrace.node.store.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** The file system of this machine. */
final class SystemDisk implements Disk {

    @Override
    public int read(Path file, FileChannel channel, ByteBuffer target, long position) throws IOException {
        return channel.read(target, position);
    }

    @Override
    public void sync(Path path, FileChannel channel) throws IOException {
        channel.force(true);
    }

    @Override
    public void link(Path existing, Path target) throws IOException {
        Files.createLink(target, existing);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public boolean delete(Path path) throws IOException {
        return Files.deleteIfExists(path);
    }
}
