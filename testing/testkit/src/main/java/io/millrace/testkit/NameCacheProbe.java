package io.millrace.testkit;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Finds out how long a program caches the addresses of host names, which a JVM decides only once. */
public final class NameCacheProbe {

    private NameCacheProbe() {}

    /** Runs the program's {@code --help} in a JVM with the given option. The output ends with a line such as "known 30 s, unknown 10 s". */
    public static String run(Class<?> program, String option) throws IOException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        option,
                        "--add-exports=java.base/sun.net=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path"),
                        NameCacheProbe.class.getName(),
                        program.getName())
                .redirectErrorStream(true)
                .start();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    public static void main(String[] args) throws ReflectiveOperationException {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() ->
                        System.out.println("known " + policy("get") + " s, unknown " + policy("getNegative") + " s")));
        Class.forName(args[0]).getMethod("main", String[].class).invoke(null, (Object) new String[] {"--help"});
    }

    private static String policy(String method) {
        try {
            return String.valueOf(Class.forName("sun.net.InetAddressCachePolicy")
                    .getMethod(method)
                    .invoke(null));
        } catch (ReflectiveOperationException e) {
            return e.toString();
        }
    }
}
