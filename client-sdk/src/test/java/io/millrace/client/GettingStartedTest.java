package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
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

/** What somebody needs who uses the library from another project: its POMs, and the project of the guide. */
class GettingStartedTest {

    private static final Path ROOT = Path.of("..");
    private static final Path GUIDE = ROOT.resolve("docs/start/getting-started.md");

    @TempDir
    private Path directory;

    @Test
    void theProgramOfTheGuideCompilesAsItStands() throws IOException {
        Path source = Files.writeString(directory.resolve("Orders.java"), block("java"));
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

    @Test
    void theProjectOfTheGuideTakesThisVersion() throws Exception {
        String version = value(pom("pom.xml"), "/project/version");
        Document project = xml(block("xml").getBytes(StandardCharsets.UTF_8));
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

    private static String block(String language) throws IOException {
        Matcher block = Pattern.compile("^```" + language + "\n(.*?)^```", Pattern.MULTILINE | Pattern.DOTALL)
                .matcher(Files.readString(GUIDE));
        assertThat(block.find()).as("%s in %s", language, GUIDE).isTrue();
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
