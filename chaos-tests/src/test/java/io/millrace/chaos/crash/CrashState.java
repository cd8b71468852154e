package io.millrace.chaos.crash;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * Everything that one check needs. Real threads make each trace different, so a seed alone cannot repeat a failure, and the
 * state is saved instead.
 *
 * @param trees the contents of the state's directory, by their paths in it. The empty path has the traced files.
 */
record CrashState(Description description, Map<String, Image> trees) {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String FILES = "files";
    private static final String DESCRIPTION = "state.json";

    /** @param origin the kind of crash and the operation that it followed */
    record Description(Subject subject, String origin, Promises promises) {}

    static CrashState of(Description description, Image traced, Iterable<Path> companions) throws IOException {
        Map<String, Image> trees = new HashMap<>(Map.of("", traced));
        for (Path companion : companions) {
            trees.put(companion.getFileName().toString(), Image.read(companion));
        }
        return new CrashState(description, trees);
    }

    static CrashState load(Path directory) throws IOException {
        return new CrashState(
                JSON.readValue(directory.resolve(DESCRIPTION).toFile(), Description.class),
                Map.of("", Image.read(directory.resolve(FILES))));
    }

    void save(Path directory) throws IOException {
        write(directory.resolve(FILES));
        Files.write(directory.resolve(DESCRIPTION), JSON.writeValueAsBytes(description));
    }

    /** Returns whether a server has run on a copy of this state. */
    boolean check(Site site) throws IOException {
        Path copy = site.directory().resolve("state");
        write(copy);
        return description.subject().newScenario().check(site, copy, description.promises());
    }

    private void write(Path directory) throws IOException {
        for (String path : trees.keySet().stream().sorted().toList()) {
            trees.get(path).write(directory.resolve(path));
        }
    }
}
