package io.millrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class NameCacheTest {

    /** What launchers, image and local clusters give to the JVM. */
    private static final Path OPTIONS = Path.of("../tools/support/src/main/resources/io/millrace/local/jvm.options");

    @Test
    void theProgramForgetsAddressesAfterASecond() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "@" + OPTIONS.toAbsolutePath(),
                        "--add-exports=java.base/sun.net=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Program.class.getName())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        assertThat(output).contains("known 1 s, unknown 1 s");
    }

    /** The program, which says at its end what the JVM goes by. */
    static final class Program {

        private Program() {}

        public static void main(String[] args) {
            Runtime.getRuntime()
                    .addShutdownHook(new Thread(() -> System.out.println(
                            "known " + policy("get") + " s, unknown " + policy("getNegative") + " s")));
            MillraceMain.main(new String[] {"--version"});
        }

        private static Object policy(String method) {
            try {
                return Class.forName("sun.net.InetAddressCachePolicy")
                        .getMethod(method)
                        .invoke(null);
            } catch (ReflectiveOperationException e) {
                return e;
            }
        }
    }
}
