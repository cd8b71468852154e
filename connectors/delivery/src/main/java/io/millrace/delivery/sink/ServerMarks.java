package io.millrace.delivery.sink;

import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Shows which servers use the directory of a bucket. Each leaves an empty hidden folder there, which readers of files do not see.
 * Calls block.
 *
 * @param place is never created, because its absence may mean that a disk is not mounted
 */
public record ServerMarks(Path place, String bucket) {

    /** Leaves the mark of a server unless it is there, and returns all servers that have one. */
    public Set<String> sign(String server) throws IOException {
        if (!Files.isDirectory(place)) {
            throw new NoSuchFileException(place.toString());
        }
        Path marks = directory().resolve(".millrace-servers");
        Files.createDirectories(marks.resolve(URLEncoder.encode(server, StandardCharsets.UTF_8)));
        // A network file system may remember for a minute that a name is missing, but lists a folder anew.
        try (Stream<Path> all = Files.list(marks)) {
            return all.map(it -> URLDecoder.decode(String.valueOf(it.getFileName()), StandardCharsets.UTF_8))
                    .collect(Collectors.toSet());
        }
    }

    public Path directory() {
        return place.resolve(bucket);
    }
}
