package io.millrace.agent.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.common.file.DurableFiles;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Remembers the topic filter of a session. MQTT cannot list subscriptions, so the broker would otherwise keep sending
 * the messages of a filter that has been changed. Not thread-safe.
 */
public final class SessionFile {

    private final Path file;
    private Optional<String> filter;

    private SessionFile(Path file, Optional<String> filter) {
        this.file = file;
        this.filter = filter;
    }

    /** Reads the file if it exists, and creates its directory otherwise. */
    public static SessionFile open(Path file) throws IOException {
        Path directory = file.toAbsolutePath().resolveSibling("");
        try {
            Files.createDirectories(directory);
            Optional<String> filter =
                    Files.exists(file) ? Optional.of(new String(Files.readAllBytes(file), UTF_8)) : Optional.empty();
            return new SessionFile(file, filter.filter(text -> !text.isEmpty()));
        } catch (FileSystemException e) {
            throw new IOException(
                    "the user " + System.getProperty("user.name") + " cannot keep checkpoints in " + directory + " ("
                            + e + "); set checkpointFile to another directory",
                    e);
        }
    }

    /** The filter to which the session was last subscribed, if it ever was. */
    Optional<String> filter() {
        return filter;
    }

    void subscribed(String current) throws IOException {
        if (!filter.equals(Optional.of(current))) {
            DurableFiles.replace(file, current.getBytes(UTF_8));
            filter = Optional.of(current);
        }
    }
}
