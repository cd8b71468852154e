package io.millrace.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.server.config.Authentication;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.w3c.dom.Element;
import org.w3c.dom.Node;
import org.w3c.dom.NodeList;

/** The archives for plain servers, by their descriptions in dist/assembly.xml. */
class ArchiveTest {

    private static final String THIRD_PARTY = "THIRD-PARTY.txt";
    private static final Pattern LINK = Pattern.compile("\\]\\(([^)#]+)[^)]*\\)");
    /** Programs and files of the archive as a reader types them. */
    private static final Pattern TYPED =
            Pattern.compile("(?:^|[\\s`])((?:bin|deploy|docs|etc)/[\\w./-]+|\\./[\\w./-]+)");

    private enum Archive {
        SERVER(Path.of("."), "bin/millrace"),
        AGENT(Path.of("..", "connectors/agent"), "bin/millrace-agent"),
        SQL(Path.of("..", "analytics/sql"), "bin/millrace-sql");

        private final Path module;
        private final String program;
        /** Sources by the name in the archive. */
        private final Map<String, Path> files = new TreeMap<>();

        Archive(Path module, String program) {
            this.module = module;
            this.program = program;
        }

        private boolean has(String name) {
            return files.keySet().stream().anyMatch(file -> file.equals(name) || file.startsWith(name + "/"));
        }
    }

    @BeforeAll
    static void read() throws Exception {
        for (Archive archive : Archive.values()) {
            Element assembly = root(archive.module.resolve(Path.of("dist", "assembly.xml")));
            for (Element file : elements(assembly, "file")) {
                Path source = archive.module.resolve(text(file, "source"));
                String name =
                        text(file, "destName").isEmpty() ? source.getFileName().toString() : text(file, "destName");
                archive.files.put(
                        Path.of(text(file, "outputDirectory")).resolve(name).toString(), source);
            }
            for (Element set : elements(assembly, "fileSet")) {
                addAll(archive, set);
            }
        }
    }

    private static void addAll(Archive archive, Element set) throws IOException {
        // The build copies the manual there, and changes only paths in its commands.
        Path directory =
                archive.module.resolve(text(set, "directory").replace("${project.build.directory}/manual", "../docs"));
        List<String> includes =
                elements(set, "include").stream().map(Node::getTextContent).toList();
        try (Stream<Path> all = Files.walk(directory)) {
            all.filter(Files::isRegularFile)
                    .map(directory::relativize)
                    .filter(file -> includes.isEmpty() || includes.stream().anyMatch(it -> matches(it, file)))
                    .forEach(file -> archive.files.put(
                            Path.of(text(set, "outputDirectory")).resolve(file).toString(), directory.resolve(file)));
        }
    }

    @ParameterizedTest
    @EnumSource
    void hasWhatItsPagesLinkTo(Archive archive) throws IOException {
        List<String> missing = new ArrayList<>();
        for (Map.Entry<String, Path> page : archive.files.entrySet()) {
            if (page.getKey().endsWith(".md")) {
                Path directory = Path.of("/", page.getKey()).getParent();
                names(LINK, page.getValue())
                        .filter(link -> !link.contains(":"))
                        .map(link -> Path.of("/")
                                .relativize(directory.resolve(link).normalize())
                                .toString())
                        .filter(link -> !archive.has(link))
                        .forEach(link -> missing.add(page.getKey() + ": " + link));
            }
        }
        assertThat(missing).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"SERVER", "AGENT"})
    void hasWhatItsReadmeTellsToRun(Archive archive) throws IOException {
        assertThat(names(TYPED, archive.files.get("README.md")).map(name -> name.replaceFirst("^\\./", "")))
                .contains(archive.program, "install.sh")
                .allMatch(archive::has);
    }

    /** The service has a user of its own. */
    @ParameterizedTest
    @EnumSource
    void hasLibrariesThatEverybodyCanRead(Archive archive) throws Exception {
        assertThat(elements(root(archive.module.resolve(Path.of("dist", "assembly.xml"))), "dependencySet"))
                .isNotEmpty()
                .allSatisfy(libraries -> assertThat(text(libraries, "fileMode")).isEqualTo("0644"));
    }

    /** On a machine that has a /usr/lib, as all do. */
    @ParameterizedTest
    @EnumSource(names = {"SERVER", "AGENT"})
    void runsWhereItIsInstalled(Archive archive, @TempDir Path directory) throws IOException {
        Path unpacked = unpack(archive, directory);
        Path root = directory.toRealPath().resolve("root");
        Files.createDirectories(root.resolve("usr/lib"));
        // A hardened machine has this mask when it unpacks and when it installs.
        String installed = Command.run(
                Map.of("DESTDIR", root.toString()),
                List.of("sh", "-c", "umask 027 && chmod -R o= \"$0\" && sh \"$0/install.sh\"", unpacked.toString()));
        assertThat(installed).isEmpty();
        try (Stream<Path> shared = Files.walk(root.resolve("usr/share"))) {
            assertThat(shared)
                    .allSatisfy(file -> assertThat(Files.getPosixFilePermissions(file))
                            .as(file.toString())
                            .contains(PosixFilePermission.OTHERS_READ));
        }
        assertThat(root.resolve("usr/share/doc")).isDirectoryRecursivelyContaining("glob:**/" + THIRD_PARTY);

        if (archive == Archive.SERVER) {
            assertThat(root.resolve("lib/systemd/system/millrace-backup.timer")).exists();
            assertThat(Files.getPosixFilePermissions(root.resolve("etc/default/millrace-backup")))
                    .as("the file with the credentials for backups")
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        }

        Path java = Files.createDirectories(directory.resolve("jdk/bin")).resolve("java");
        Files.writeString(java, """
                #!/bin/sh
                case $* in *-version) echo 'openjdk version "25.0.1"' ;; *) echo "$@" ;; esac
                """);
        assertThat(java.toFile().setExecutable(true)).isTrue();
        String called = Command.run(
                Map.of(
                        "JAVA_HOME",
                        directory.resolve("jdk").toString(),
                        "MILLRACE_CLASS_ARCHIVE",
                        "off",
                        "MILLRACE_JAVA_OPTS",
                        "-Xmx9g -Djavax.net.ssl.trustStore=/ca.p12"),
                List.of(root.resolve("usr").resolve(archive.program).toString(), "status"));
        assertThat(called).contains("-cp " + root.resolve("usr/bin/../share")).endsWith(" status\n");
        assertThat(called).contains(" -Djavax.net.ssl.trustStore=/ca.p12 ");
        assertThat(called.contains("TieredStopAtLevel"))
                .as("is a short command")
                .isEqualTo(archive == Archive.SERVER);
        assertThat(called.contains("-Xmx9g")).as("has the service's heap").isEqualTo(archive == Archive.AGENT);
    }

    private static Path unpack(Archive archive, Path directory) throws IOException {
        Path unpacked = directory.resolve("unpacked");
        for (Map.Entry<String, Path> file : archive.files.entrySet()) {
            Path copy = unpacked.resolve(file.getKey());
            Files.createDirectories(copy.getParent());
            if (file.getKey().equals(THIRD_PARTY)) {
                // The build writes it after the tests.
                Files.createFile(copy);
            } else {
                Files.copy(file.getValue(), copy);
            }
        }
        Files.createDirectories(unpacked.resolve("lib"));
        return unpacked;
    }

    @Test
    void aNewInstallationRequiresKeysAndReplicatesWithThreeControllers(@TempDir Path directory) throws IOException {
        Path unpacked = unpack(Archive.SERVER, directory);
        Path settings = install(unpacked, directory.resolve("one"));
        ServerConfig config = ConfigLoader.load(settings, Map.of());
        String three = "node-1@127.0.0.1:7400:7401,node-2@127.0.0.1:7410:7411,node-3@127.0.0.1:7420:7421";

        assertThat(config.security().authentication()).isEqualTo(Authentication.REQUIRED);
        assertThat(Files.getPosixFilePermissions(settings)).isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
        assertThat(config.cluster().secret().value())
                .matches("[0-9a-f]{32}")
                .isNotEqualTo(ConfigLoader.load(install(unpacked, directory.resolve("two")), Map.of())
                        .cluster()
                        .secret()
                        .value());
        assertThat(config.cluster().replicas()).isEqualTo(1);
        assertThat(ConfigLoader.load(settings, Map.of("MILLRACE_CLUSTER_CONTROLLERS", three))
                        .cluster()
                        .replicas())
                .isEqualTo(3);

        Files.writeString(settings, "node.id: mine");
        assertThat(install(unpacked, directory.resolve("one"))).hasContent("node.id: mine");
    }

    @Test
    void thePackagedSettingsAreRefusedWithoutASecret() {
        assertThatThrownBy(() -> ConfigLoader.load(Path.of("dist", "millrace.yaml"), Map.of()))
                .hasMessageContainingAll("needs cluster.secret", "openssl rand");
    }

    /** Returns the installed settings file. */
    private static Path install(Path unpacked, Path root) throws IOException {
        Command.run(
                Map.of("DESTDIR", root.toString()),
                List.of("sh", unpacked.resolve("install.sh").toString()));
        return root.resolve("etc/millrace/millrace.yaml");
    }

    @Test
    void theImagesCommandLineKeepsTheTrustStoreButNotTheHeap(@TempDir Path directory) throws IOException {
        Path java = Files.writeString(directory.resolve("java"), "#!/bin/sh\nprintf '[%s]' \"$@\" $JDK_JAVA_OPTIONS\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
        Path launcher = Files.copy(Path.of("docker/millrace.sh"), directory.resolve("millrace"));
        Files.copy(Path.of("dist/compiler.sh"), directory.resolve("millrace-compiler.sh"));

        String called = Command.run(
                Map.of(
                        "PATH",
                        directory.toString(),
                        "JDK_JAVA_OPTIONS",
                        "-Djavax.net.ssl.trustStore=\"/my ca.p12\" -Xmx9g\n-Dhttp.nonProxyHosts='*.\"a'"),
                List.of("/bin/sh", launcher.toString(), "cluster", "restore"));

        assertThat(called)
                .contains("[-Djavax.net.ssl.trustStore=/my ca.p12][-Dhttp.nonProxyHosts=*.\"a][@")
                .endsWith("MillraceMain][cluster][restore]")
                .doesNotContain("-Xmx9g", "TieredStopAtLevel");
    }

    @ParameterizedTest
    @CsvSource({
        "dev, true",
        "cluster backup s3://b, true",
        "topic restore t, true",
        "migrate --from x, true",
        "mirror run, true",
        "mirror status, false",
        "cluster status, false",
        "put server, false",
        "'', false"
    })
    void onlyLongCommandsGetTheOptimizingCompiler(String command, boolean optimized) throws IOException {
        assertThat(Command.run(
                        "sh",
                        "-euc",
                        ". dist/compiler.sh; choose_compiler " + command + "; printf %s \"$compiler_option\""))
                .isEqualTo(optimized ? "" : "-XX:TieredStopAtLevel=1");
    }

    /** Who wants to install it waits for no tests. */
    @Test
    void isBuiltWithoutTests() throws Exception {
        Element dist = elements(root(Path.of("..", "pom.xml")), "profile").stream()
                .filter(profile -> text(profile, "id").equals("dist"))
                .findFirst()
                .orElseThrow();
        assertThat(text(dist, "maven.test.skip")).isEqualTo("true");
    }

    private static Element root(Path xml) throws Exception {
        return DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(xml.toFile())
                .getDocumentElement();
    }

    private static boolean matches(String pattern, Path file) {
        return file.getFileSystem().getPathMatcher("glob:" + pattern).matches(file);
    }

    private static Stream<String> names(Pattern pattern, Path page) throws IOException {
        return pattern.matcher(Files.readString(page)).results().map((MatchResult found) -> found.group(1));
    }

    private static List<Element> elements(Element parent, String name) {
        NodeList found = parent.getElementsByTagName(name);
        List<Element> elements = new ArrayList<>();
        for (int i = 0; i < found.getLength(); i++) {
            elements.add((Element) found.item(i));
        }
        return elements;
    }

    /** Of the first element with that name; empty when there is none. */
    private static String text(Element parent, String name) {
        return elements(parent, name).stream()
                .findFirst()
                .map(Node::getTextContent)
                .orElse("");
    }
}
