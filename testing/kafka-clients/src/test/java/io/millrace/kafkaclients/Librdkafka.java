package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.NpmPackage;
import io.millrace.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The test program of librdkafka, which is compiled from the source in Confluent's npm package. */
final class Librdkafka {
    private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(15);
    private static final Duration TEST_TIMEOUT = Duration.ofMinutes(20);
    private static final Pattern DECLARATION =
            Pattern.compile("_TEST\\((0\\d{3}_\\w+),(.*?)(?=_TEST\\(|\\{NULL})", Pattern.DOTALL);
    private static final Pattern NEEDS_NO_BROKER = Pattern.compile("TEST_F_LOCAL|TEST_F_MANUAL|_mock\\b");

    private static final Pattern FUNCTION = Pattern.compile("(?:\\w[\\w *]*[ *])?(\\w+)\\(");

    private final Path source;

    /**
     * What one process runs: the tests that have the same number and need the same brokers.
     *
     * @param test the name of the first of them
     * @param part the only function of them that runs, or empty for all
     */
    record Case(String test, String part, boolean withoutAutoCreation) {
        String number() {
            return test.substring(0, test.indexOf('_'));
        }

        String name() {
            return part.isEmpty() ? test : test + "." + part;
        }
    }

    /**
     * How tests reach a cluster.
     *
     * @param directory has the files of {@link #configure}, and gets the logs
     *
     * @param environment further variables, as NAME=VALUE
     *
     */
    record Target(Path directory, String brokers, List<String> environment) {}

    private Librdkafka(Path source) {
        this.source = source;
    }

    static Librdkafka build() {
        Path source = NpmPackage.install(Path.of("src/clients/librdkafka"))
                .resolve("node_modules/@confluentinc/kafka-javascript/deps/librdkafka")
                .toAbsolutePath();
        if (!Files.exists(source.resolve("tests/test-runner"))) {
            String steps = "./configure --no-download --disable-curl  --disable-gssapi --disable-lz4-ext"
                    + " --enable-ssl --enable-zlib --enable-zstd --disable-optimization --disable-debug-symbols"
                    + " && make -j2 libs && make -j2 -C tests build";
            try (Program make =
                    Program.start(Path.of("target/librdkafka/build.log"), source, List.of("sh", "-c", steps))) {
                assertThat(make.exitCode(BUILD_TIMEOUT)).as(make::logTail).isZero();
            }
        }
        return new Librdkafka(source);
    }

    /** Returns the tests that use a cluster. */
    List<Case> cases() throws IOException {
        Map<String, Case> cases = new LinkedHashMap<>();
        DECLARATION
                .matcher(Files.readString(source.resolve("tests/test.c")))
                .results()
                .filter(test -> !NEEDS_NO_BROKER.matcher(test.group()).find())
                .map(test -> new Case(test.group(1), "", test.group(2).contains("noautocreate")))
                .forEach(test -> cases.putIfAbsent(test.number() + test.withoutAutoCreation(), test));
        return List.copyOf(cases.values());
    }

    /** Divides a test into its functions, so that one that fails does not keep the later ones from running. */
    List<Case> parts(Case whole) throws IOException {
        Set<String> parts = new LinkedHashSet<>();
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(source.resolve("tests"), whole.number() + "-*.{c,cpp}")) {
            String function = "";
            for (String line : Files.readAllLines(files.iterator().next())) {
                Matcher definition = FUNCTION.matcher(line);
                if (definition.lookingAt()) {
                    function = definition.group(1);
                } else if (line.matches("\\s+SUB_TEST(_QUICK)?\\(.*")) {
                    parts.add(function);
                }
            }
        }
        return parts.stream()
                .filter(part -> !part.endsWith("_local"))
                .map(part -> new Case(whole.test(), part, whole.withoutAutoCreation()))
                .toList();
    }

    /** Writes the settings of librdkafka, and the scripts through which its tests run Kafka's tools. */
    static void configure(Path directory, Map<String, String> settings, Map<String, String> toolSettings)
            throws IOException {
        Path bin = Files.createDirectories(directory.resolve("bin"));
        Files.write(
                directory.resolve("test.conf"),
                settings.entrySet().stream()
                        .map(setting -> setting.getKey() + "=" + setting.getValue())
                        .toList());
        Path tools = directory.resolve("tools.properties");
        Properties properties = new Properties();
        properties.putAll(toolSettings);
        try (Writer out = Files.newBufferedWriter(tools)) {
            properties.store(out, null);
        }
        for (var tool : Map.of("kafka-topics.sh", "TopicCommand", "kafka-acls.sh", "AclCommand")
                .entrySet()) {
            List<String> command = MavenLibraries.java(
                    "kafka-4", "org.apache.kafka.tools." + tool.getValue(), "--command-config", tools.toString());
            Path script = Files.writeString(
                    bin.resolve(tool.getKey()), "#!/bin/sh\nexec '" + String.join("' '", command) + "' \"$@\"\n");
            Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        }
    }

    /** Runs a test in a process of its own, because a failure can end the process. Returns PASSED, SKIPPED or FAILED. */
    String run(Case test, Target target) {
        List<String> command = new ArrayList<>(List.of(
                "env",
                "LD_LIBRARY_PATH=" + source.resolve("src") + ":" + source.resolve("src-cpp"),
                "RDKAFKA_TEST_CONF=" + target.directory().resolve("test.conf"),
                "KAFKA_PATH=" + target.directory(),
                "TESTS=" + test.number(),
                "BROKERS=" + target.brokers(),
                "TEST_KAFKA_VERSION=4.4.0",
                "TEST_SCENARIO=" + (test.withoutAutoCreation() ? "noautocreate" : "default"),
                // The log of a consumer that gets nothing then shows whether it waits for its group, an offset or a
                // fetch.
                "TEST_DEBUG=consumer,cgrp,topic",
                // This relaxes the tests' limits on time.
                "CI=true"));
        command.addAll(target.environment());
        if (!test.part().isEmpty()) {
            command.add("SUBTESTS=" + test.part() + ":");
        }
        command.addAll(List.of("./test-runner", "-L"));

        Path log = target.directory().resolve(test.name() + ".log");
        try (Program program = Program.start(log, source.resolve("tests"), command)) {
            if (program.exitCode(TEST_TIMEOUT) != 0) {
                return "FAILED";
            }
            // The log quotes binary records.
            String printed = Files.readString(log, StandardCharsets.ISO_8859_1);
            String passed = test.part().isEmpty()
                    ? "Test " + test.number() + "_\\w+ PASSED"
                    : "\\[ " + test.part() + ":.*: PASS";
            return Pattern.compile(passed).matcher(printed).find() ? "PASSED" : "SKIPPED";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
