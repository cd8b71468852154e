package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.fake.FakeCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.w3c.dom.Document;

/** What somebody needs who uses the library from another project: its POMs, and the programs of the manual. */
class GettingStartedTest {

    private static final Path ROOT = Path.of("..");
    private static final Path GUIDE = ROOT.resolve("docs/start/getting-started.md");
    private static final Path README = ROOT.resolve("README.md");
    private static final String CONNECTION = "MillraceClient.builder().endpoint(\"127.0.0.1:7400\").build()";

    @TempDir
    private Path directory;

    @Test
    void theProgramOfTheGuideCompilesAsItStands() throws IOException {
        compile("Orders", block(GUIDE, "java"));
    }

    @Test
    void theProgramOfTheReadmeCompilesAsItStands() throws IOException {
        compile("Visits", block(README, "java"));
    }

    /** The program gets its client and its output from the test, and is otherwise unchanged. */
    @Test
    void theProgramOfTheReadmeAddsARecordAndPrintsAll() throws Exception {
        String program = block(README, "java");
        // Without this check, a changed program would connect to whatever listens on the default port.
        assertThat(program).contains(CONNECTION);
        compile(
                "Visits",
                program.replace("String[] args", "MillraceClient fake, java.io.PrintStream out")
                        .replace(CONNECTION, "fake")
                        .replace("System.out", "out"));

        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        URL[] classes = {directory.toUri().toURL()};
        try (FakeCluster cluster = new FakeCluster("visits", 1, "a:1");
                MillraceClient client = ClientFixture.client(cluster);
                URLClassLoader loader = new URLClassLoader(classes, getClass().getClassLoader())) {
            try (Producer producer = client.producer("visits")) {
                producer.put("earlier", "{\"page\": \"/cart\"}".getBytes(StandardCharsets.UTF_8));
            }
            loader.loadClass("Visits")
                    .getMethod("main", MillraceClient.class, PrintStream.class)
                    .invoke(null, client, new PrintStream(printed, true, StandardCharsets.UTF_8));
        }
        assertThat(printed.toString(StandardCharsets.UTF_8).lines())
                .containsExactly("{\"page\": \"/cart\"}", "{\"page\": \"/pay\"}");
    }

    @Test
    void theProjectOfTheGuideTakesThisVersion() throws Exception {
        String version = value(pom("pom.xml"), "/project/version");
        Document project = xml(block(GUIDE, "xml").getBytes(StandardCharsets.UTF_8));
        assertThat(value(project, "//dependencyManagement//version")).isEqualTo(version);
        assertThat(value(pom("libraries/bom/pom.xml"), "/project/version")).isEqualTo(version);
    }

    /** It has no parent, whose other versions would come along. */
    @Test
    void theBillOfMaterialsManagesOurLibrariesAlone() throws Exception {
        Document bom = pom("libraries/bom/pom.xml");
        assertThat(value(bom, "count(/project/parent)")).isEqualTo("0");
        assertThat(value(bom, "count(//dependency)")).isEqualTo("5");
        assertThat(value(bom, "count(//dependency[groupId='io.millrace'])")).isEqualTo("5");
    }

    /** What Maven Central asks for; modules inherit it. */
    @ParameterizedTest
    @ValueSource(strings = {"pom.xml", "libraries/bom/pom.xml"})
    void pomsSayWhatARepositoryWantsToKnow(String file) throws Exception {
        Document pom = pom(file);
        for (String element : List.of(
                "name",
                "description",
                "url",
                "licenses/license/name",
                "licenses/license/url",
                "developers/developer/name",
                "scm/connection",
                "scm/developerConnection",
                "scm/url")) {
            assertThat(value(pom, "/project/" + element))
                    .as("%s in %s", element, file)
                    .isNotBlank();
        }
    }

    private void compile(String name, String program) throws IOException {
        Path source = Files.writeString(directory.resolve(name + ".java"), program);
        StringWriter out = new StringWriter();
        ToolProvider.findFirst("javac")
                .orElseThrow()
                .run(
                        new PrintWriter(out),
                        new PrintWriter(out),
                        "-proc:none",
                        "-cp",
                        System.getProperty("java.class.path"),
                        "-d",
                        directory.toString(),
                        source.toString());
        assertThat(out.toString()).isEmpty();
    }

    private static String block(Path page, String language) throws IOException {
        Matcher block = Pattern.compile("^```" + language + "\n(.*?)^```", Pattern.MULTILINE | Pattern.DOTALL)
                .matcher(Files.readString(page));
        assertThat(block.find()).as("%s in %s", language, page).isTrue();
        return block.group(1);
    }

    private static Document pom(String file) throws Exception {
        return xml(Files.readAllBytes(ROOT.resolve(file)));
    }

    /** Without regard to namespaces. */
    private static Document xml(byte[] bytes) throws Exception {
        return DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(new ByteArrayInputStream(bytes));
    }

    private static String value(Document pom, String path) throws Exception {
        return XPathFactory.newInstance().newXPath().evaluate(path, pom).strip();
    }
}
