package io.millrace.client.internal;

import com.google.protobuf.Message;
import com.google.protobuf.RuntimeVersion;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.millrace.common.grpc.DnsTarget;
import java.io.IOException;
import java.net.JarURLConnection;
import java.net.URL;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.ServiceConfigurationError;
import java.util.jar.Manifest;
import java.util.stream.Collectors;

/**
 * Names a conflict with the libraries of the application. Without it, a later call would fail with a {@link LinkageError} that names
 * neither the library nor a fix. This class is thread-safe.
 */
public final class LibraryCheck {

    /** The version of the generator, which is {@code protobuf-codegen.version} in the build. */
    private static final int[] OLDEST_PROTOBUF = {4, 27, 5};

    private static final String OTHER_FIX = ", or replace millrace-client-sdk with millrace-client-sdk-shaded";
    private static final String UNKNOWN = "of an unknown version";

    private LibraryCheck() {}

    /** Throws an {@link IllegalStateException} if the SDK cannot work with the Protocol Buffers or the gRPC on the class path. */
    public static void run() {
        checkProtobuf();
        checkGrpc();
    }

    private static void checkProtobuf() {
        String found;
        try {
            // The compiler would replace a direct reference to these constants with the values of our own version.
            int[] version = {
                RuntimeVersion.class.getField("MAJOR").getInt(null),
                RuntimeVersion.class.getField("MINOR").getInt(null),
                RuntimeVersion.class.getField("PATCH").getInt(null)
            };
            if (Arrays.compare(version, OLDEST_PROTOBUF) >= 0) {
                return;
            }
            found = text(version);
        } catch (ReflectiveOperationException | NoClassDefFoundError olderThanTheseConstants) {
            found = protobufVersionInManifest();
        }
        throw new IllegalStateException("the Millrace SDK needs protobuf-java " + text(OLDEST_PROTOBUF)
                + " or later, but the class path has protobuf-java " + found
                + ", which a dependency such as grpc-protobuf may have brought; set the version of"
                + " com.google.protobuf:protobuf-java in your dependency management" + OTHER_FIX);
    }

    private static String text(int[] version) {
        return version[0] + "." + version[1] + "." + version[2];
    }

    private static String protobufVersionInManifest() {
        URL file = Message.class.getResource("Message.class");
        try {
            Manifest manifest =
                    file != null && file.openConnection() instanceof JarURLConnection jar ? jar.getManifest() : null;
            String version =
                    manifest == null ? null : manifest.getMainAttributes().getValue("Bundle-Version");
            return Objects.requireNonNullElse(version, UNKNOWN);
        } catch (IOException unreadable) {
            return UNKNOWN;
        }
    }

    /** An old gRPC usually works if all its jars have one version, and some mixtures work too. Only a trial tells which do not. */
    private static void checkGrpc() {
        List<Jar> jars = List.of(
                Jar.of("grpc-api", "io.grpc.Channel"),
                Jar.of("grpc-core", "io.grpc.internal.GrpcUtil"),
                Jar.of("grpc-netty-shaded", "io.grpc.netty.shaded.io.grpc.netty.NettyChannelProvider"));
        if (jars.stream().map(Jar::version).distinct().count() == 1) {
            return;
        }
        try {
            // A channel neither resolves its target nor connects before its first call.
            Grpc.newChannelBuilder(DnsTarget.of("localhost:7400"), InsecureChannelCredentials.create())
                    .build()
                    .shutdownNow();
        } catch (LinkageError | ServiceConfigurationError e) {
            throw new IllegalStateException(
                    "the gRPC libraries on the class path do not work together: "
                            + jars.stream()
                                    .map(jar -> jar.name() + " " + jar.version())
                                    .collect(Collectors.joining(", "))
                            + "; import io.grpc:grpc-bom 1.77.0 or later in your dependency management" + OTHER_FIX,
                    e);
        }
    }

    private record Jar(String name, String version) {

        static Jar of(String name, String className) {
            try {
                Class<?> type = Class.forName(className, false, LibraryCheck.class.getClassLoader());
                return new Jar(
                        name, Objects.requireNonNullElse(type.getPackage().getImplementationVersion(), UNKNOWN));
            } catch (ClassNotFoundException | LinkageError unusable) {
                return new Jar(name, UNKNOWN);
            }
        }
    }
}
