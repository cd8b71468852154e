package io.millrace.testkit;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/**
 * A store that speaks the protocol of Amazon S3: s3proxy, which keeps objects as plain files. It can be stopped, and started again at the same port
 * with the same files, also so that it refuses its clients. One thread.
 */
public final class S3Proxy implements AutoCloseable {

    /** Credentials of its clients, as system properties of whoever asks it. */
    public static final Map<String, String> CREDENTIALS =
            Map.of("aws.accessKeyId", "s3proxy-id", "aws.secretAccessKey", "s3proxy-secret");

    private final Path directory;
    private final int port = TestPorts.next();
    private Program program;

    private S3Proxy(Path directory) {
        this.directory = directory.toAbsolutePath();
        program = start("s3proxy-id");
    }

    /** Starts one whose buckets are the directories in this one. */
    public static S3Proxy start(Path directory) {
        return new S3Proxy(directory);
    }

    /** Its endpoint; buckets are in the path. */
    public String url() {
        return "http://127.0.0.1:" + port;
    }

    /** Nobody answers any more. */
    public void stop() {
        program.close();
    }

    /** Goes on after a stop. */
    public void goOn() {
        program = start("s3proxy-id");
    }

    /** Goes on after a stop, but knows none of its clients. */
    public void refuse() {
        program = start("somebody-else");
    }

    private Program start(String identity) {
        Properties properties = new Properties();
        properties.putAll(Map.of(
                "s3proxy.authorization",
                "aws-v2-or-v4",
                "s3proxy.endpoint",
                url(),
                "s3proxy.identity",
                identity,
                "s3proxy.credential",
                CREDENTIALS.get("aws.secretAccessKey"),
                "jclouds.provider",
                "filesystem-nio2",
                "jclouds.identity",
                "unused",
                "jclouds.credential",
                "unused",
                "jclouds.filesystem.basedir",
                directory.toString()));
        Path settings = Path.of("target", "s3proxy-" + port + ".properties").toAbsolutePath();
        try {
            Files.createDirectories(settings.getParent());
            try (OutputStream out = Files.newOutputStream(settings)) {
                properties.store(out, null);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Program started = Program.start(
                Path.of("target", "s3proxy-" + port + ".log"),
                directory,
                List.of(
                        ProcessHandle.current().info().command().orElse("java"),
                        "-Xmx256m",
                        "-XX:TieredStopAtLevel=1",
                        // Verifying the classes of another project would only slow its start.
                        "-XX:+UnlockDiagnosticVMOptions",
                        "-XX:-BytecodeVerificationRemote",
                        "@" + arguments(),
                        "org.gaul.s3proxy.Main",
                        "--properties",
                        settings.toString()));
        Await.until("s3proxy listens", () -> !started.isAlive() || answers(), started::logTail);
        if (!started.isAlive()) {
            throw new IllegalStateException("s3proxy has ended" + started.logTail());
        }
        return started;
    }

    /** The build writes them beside the classes of this module. */
    private static Path arguments() {
        try {
            Path classes = Path.of(S3Proxy.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            Path arguments = classes.resolveSibling("s3proxy.args");
            if (!Files.exists(arguments)) {
                throw new IllegalStateException(arguments + " is missing: build with -am, and without -Dquick");
            }
            return arguments;
        } catch (URISyntaxException e) {
            throw new IllegalStateException("classes are not in files", e);
        }
    }

    private boolean answers() {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            return socket.isConnected();
        } catch (IOException notYet) {
            return false;
        }
    }

    /** The last lines it printed, for failures. */
    public String logTail() {
        return program.logTail();
    }

    @Override
    public void close() {
        program.close();
    }
}
