package io.millrace.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarOutputStream;
import java.util.zip.ZipEntry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests dist/classes.list with a real JVM. */
class ClassListTest {

    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    /** The flight recorder asks for classes in the same way. Only the part that makes the JVM generate classes is archived. */
    @Test
    void archivedClassesCanBeOfferedToAnAgent(@TempDir Path directory) throws IOException, URISyntaxException {
        List<String> lines = Files.readAllLines(Path.of("dist", "classes.list")).stream()
                .filter(line -> line.startsWith("java/lang/invoke/") || line.startsWith("@lambda-form-invoker"))
                .toList();
        Path list = Files.write(directory.resolve("classes.list"), lines);
        String archive = "-XX:SharedArchiveFile=" + directory.resolve("classes.jsa");
        Command.run(JAVA, "-Xshare:dump", "-Xmx512m", "-XX:+UseG1GC", "-XX:SharedClassListFile=" + list, archive);
        Path agent = directory.resolve("agent.jar");
        try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(agent))) {
            jar.putNextEntry(new ZipEntry("META-INF/MANIFEST.MF"));
            jar.write(("Premain-Class: " + Agent.class.getName() + "\n").getBytes(UTF_8));
        }
        Path classes = Path.of(
                Agent.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        Path loaded = directory.resolve("loaded.log");

        Command.run(
                JAVA,
                "-Xshare:on",
                archive,
                "-javaagent:" + agent,
                "-Xlog:class+load:file=" + loaded,
                "-XX:ErrorFile=" + directory.resolve("crash.log"),
                "-XX:-CreateCoredumpOnCrash",
                "-cp",
                classes.toString(),
                Agent.class.getName(),
                list.toString());

        assertThat(loaded).content().contains("java.lang.invoke.LambdaMetafactory source: shared objects file");
    }

    /** An agent that changes nothing, and a program that loads the classes of a list. */
    public static final class Agent implements ClassFileTransformer {

        public static void premain(String options, Instrumentation instrumentation) {
            instrumentation.addTransformer(new Agent());
        }

        public static void main(String[] arguments) throws IOException {
            for (String line : Files.readAllLines(Path.of(arguments[0]))) {
                // Unlike the other forms, this one tolerates a name that the JVM does not have.
                Class.forName(Object.class.getModule(), line.replace('/', '.'));
            }
        }
    }
}
