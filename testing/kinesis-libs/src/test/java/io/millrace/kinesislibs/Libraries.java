package io.millrace.kinesislibs;

import io.millrace.testkit.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;

/** Starts the applications in src/applications with the class path that the libraries themselves ask for. */
final class Libraries {

    static final String ACCESS_KEY = "AKIAKINESISLIBRARIES";
    static final String SECRET_KEY = "the-secret-of-the-libraries";

    private Libraries() {}

    static AwsCredentialsProvider credentials() {
        return StaticCredentialsProvider.create(AwsBasicCredentials.create(ACCESS_KEY, SECRET_KEY));
    }

    /**
     * A worker of a KCL application; with the key of these tests unless the options have another one. The option {@code kcl} names a major
     * version other than the newest.
     */
    static Program kcl(String worker, Map<String, String> options) {
        String version = options.getOrDefault("kcl", "");
        Path module = version.isEmpty() ? Path.of("") : Path.of("kcl-" + version);
        return java(module, "Kcl" + version + "Application", worker, options);
    }

    /** A KPL application, with a key like {@link #kcl}. */
    static Program kpl(String name, Map<String, String> options) {
        return java(Path.of(""), "KplApplication", name, options);
    }

    /** A KPL application that puts what a {@link RemoteWriter} tells it to. */
    static Program kplWriter(String name, Map<String, String> options) {
        return java(Path.of(""), "KplWriter", name, options);
    }

    /** Two KPL producers with Glue's serializer. */
    static Program glueProducers(Map<String, String> options) {
        return java(Path.of(""), "GlueProducers", "glue-producers", options);
    }

    /** Kafka's clients with Glue's serializers, which can print a Protobuf schema only with an older library than the KPL's. */
    static Program glueKafka(Map<String, String> options) {
        Path older = Path.of("target", "glue", "protobuf-java.jar").toAbsolutePath();
        return java(Path.of(""), "GlueKafkaApplication", "glue-kafka", options, "-Xbootclasspath/a:" + older);
    }

    private static Program java(Path module, String main, String name, Map<String, String> options, String... jvm) {
        // Maven writes it when it compiles the module's applications, before integration tests.
        Path classPath = module.resolve(Path.of("target", "applications.args")).toAbsolutePath();
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "@" + classPath,
                "io.millrace.kinesislibs." + main));
        command.addAll(1, List.of(jvm));
        if ("json".equals(options.get("encoding"))) {
            command.add(1, "-Dcom.amazonaws.sdk.disableCbor=true");
        }
        Map<String, String> all = new HashMap<>(Map.of("access-key", ACCESS_KEY, "secret-key", SECRET_KEY));
        all.putAll(options);
        all.forEach((option, value) -> command.add(option + "=" + value));
        return Program.start(Path.of("target", "programs", name + ".log"), Path.of("target"), command);
    }
}
