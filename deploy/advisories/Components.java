import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Prints a CycloneDX list of the third-party libraries in a set of jars.
 *
 * <p>Usage: {@code java Components.java HIDDEN MAVEN_REPOSITORY CLASS_PATH_FILE...}
 *
 * <p>A dependency graph lacks the libraries that are shaded into a jar, such as the Netty inside Ratis. So this reads
 * the Maven descriptors in each jar, and takes the libraries that have none from the file HIDDEN.
 */
public final class Components {

    private final Set<String> libraries = new TreeSet<>();
    private final List<String> problems = new ArrayList<>();

    private Components() {}

    public static void main(String[] arguments) throws IOException {
        if (arguments.length < 3) {
            System.err.println("usage: java Components.java HIDDEN MAVEN_REPOSITORY CLASS_PATH_FILE...");
            System.exit(2);
        }
        Components components = new Components();
        for (String file : List.of(arguments).subList(2, arguments.length)) {
            for (String element : Files.readString(Path.of(file)).strip().split(File.pathSeparator)) {
                if (element.endsWith(".jar")) {
                    components.addJar(Path.of(arguments[1]).toRealPath(), Path.of(element).toRealPath());
                }
            }
        }
        components.addHidden(Path.of(arguments[0]));
        if (!components.problems.isEmpty()) {
            components.problems.forEach(System.err::println);
            System.exit(1);
        }
        System.out.print(components.json());
    }

    private void addJar(Path repository, Path jar) throws IOException {
        // The other jars are modules of this build.
        if (jar.startsWith(repository)) {
            Path version = repository.relativize(jar.getParent());
            Path artifact = version.getParent();
            String group = artifact.getParent().toString().replace(File.separatorChar, '.');
            libraries.add(group + ":" + artifact.getFileName() + ":" + version.getFileName());
        }
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                if (entry.getName().matches("META-INF/maven/.*/pom\\.properties")) {
                    Properties pom = new Properties();
                    pom.load(zip.getInputStream(entry));
                    libraries.add(pom.get("groupId") + ":" + pom.get("artifactId") + ":" + pom.get("version"));
                }
            }
        }
    }

    private void addHidden(Path file) throws IOException {
        for (String line : Files.readAllLines(file)) {
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            List<String> words = List.of(line.strip().split("\\s+"));
            if (!libraries.contains(words.get(0))) {
                problems.add(file + " names " + words.get(0) + ", which is not distributed; look up what the current"
                        + " version contains, and correct the line");
            }
            libraries.addAll(words);
        }
    }

    private String json() {
        return libraries.stream()
                .filter(library -> !library.startsWith("io.millrace:"))
                .map(library -> library.split(":"))
                .map(parts -> ("{\"type\": \"library\", \"group\": \"%1$s\", \"name\": \"%2$s\", \"version\": \"%3$s\","
                                + " \"purl\": \"pkg:maven/%1$s/%2$s@%3$s\"}")
                        .formatted((Object[]) parts))
                .collect(Collectors.joining(
                        ",\n", "{\"bomFormat\": \"CycloneDX\", \"specVersion\": \"1.5\", \"components\": [\n", "\n]}\n"));
    }
}
