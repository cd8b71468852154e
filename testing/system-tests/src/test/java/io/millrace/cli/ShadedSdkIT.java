package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.dev.DevCertificate;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.cluster.TestCluster;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.jar.JarFile;
import java.util.spi.ToolProvider;
import java.util.zip.ZipEntry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the jar and the POM of {@code millrace-client-sdk-shaded} as an application gets them. */
class ShadedSdkIT {

    /** The first dependency brings a Protocol Buffers and a gRPC with which the plain SDK cannot work. */
    private static final String POM = """
            <project xmlns="http://maven.apache.org/POM/4.0.0">
              <modelVersion>4.0.0</modelVersion>
              <groupId>com.example</groupId><artifactId>probe</artifactId><version>1</version>
              <dependencies>
                <dependency><groupId>io.grpc</groupId><artifactId>grpc-protobuf</artifactId><version>1.68.1</version></dependency>
                <dependency><groupId>io.millrace</groupId><artifactId>millrace-client-sdk-shaded</artifactId><version>%s</version></dependency>
                <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>1.15.12</version></dependency>
                <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-core</artifactId><version>1.3.10</version></dependency>
                <dependency><groupId>io.prometheus</groupId><artifactId>simpleclient</artifactId><version>0.16.0</version></dependency>
              </dependencies>
              <build><plugins>
                <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
              </plugins></build>
            </project>
            """.formatted(ApplicationProject.VERSION);

    private static final String PROBE = """
            import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
            import io.millrace.client.*;
            import io.millrace.client.micrometer.MicrometerMetrics;
            import io.millrace.client.prometheus.*;
            import io.millrace.common.error.MillraceException;
            import io.millrace.shaded.io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
            import io.millrace.shaded.io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl;
            import java.nio.file.Path;
            import java.time.Duration;

            public class Probe {
                public static void main(String[] args) {
                    new PrometheusMetrics(new io.prometheus.client.CollectorRegistry());
                    new PrometheusRegistryMetrics(new io.prometheus.metrics.model.registry.PrometheusRegistry());
                    var meters = new SimpleMeterRegistry();
                    try (var client = MillraceClient.builder()
                            .endpoint(args[0]).tls(Path.of(args[1])).metrics(new MicrometerMetrics(meters)).build()) {
                        client.admin().createStream("orders", 1);
                        client.admin().awaitActive("orders", Duration.ofSeconds(60));
                        for (Compression codec : new Compression[] {Compression.LZ4, Compression.ZSTD}) {
                            try (var producer = client.producer("orders", ProducerOptions.builder().compression(codec).build())) {
                                producer.put(codec.name(), new byte[10_000]);
                            }
                        }
                        try (var reader = client.reader("orders", ReaderOptions.polling().untilTip())) {
                            reader.forEach(record -> System.out.println(record.partitionKey() + ": " + record.data().length));
                        }
                        client.admin().describeStream("missing");
                    } catch (MillraceException e) {
                        System.out.println("error: " + e.code());
                    }
                    System.out.println("meters: " + !meters.getMeters().isEmpty());
                    System.out.println("native: " + OpenSsl.isAvailable() + " " + Epoll.isAvailable());
                }
            }
            """;

    @Test
    void anApplicationWithOtherLibrariesWritesAndReadsOverTls(@TempDir Path directory) throws IOException {
        new ApplicationProject(directory, Map.of("pom.xml", POM, "Probe.java", PROBE))
                .maven("dependency:build-classpath", "-Dmdep.outputFile=class-path.txt");
        String classPath = Files.readString(directory.resolve("class-path.txt"));
        assertThat(classPath).contains("protobuf-java-3.", "slf4j-api").doesNotContain("grpc-netty");
        assertThat(classPath.split(File.pathSeparator))
                .filteredOn(jar -> jar.contains("/io/millrace/"))
                .hasSize(1);

        DevCertificate tls = DevCertificate.in(directory);
        try (TestCluster cluster = TestCluster.builder(directory)
                        .setting("cluster.secret", TestCluster.SECRET)
                        .setting("tls.certificate", tls.certificate().toString())
                        .setting("tls.private-key", tls.privateKey().toString())
                        .setting("tls.trusted-certificates", tls.certificate().toString())
                        .start();
                Program probe = Program.start(
                        directory.resolve("probe.log"),
                        directory,
                        List.of(
                                ApplicationProject.JAVA,
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                classPath,
                                "Probe.java",
                                cluster.endpoint(),
                                tls.certificate().toString()))) {
            assertThat(probe.exitCode(Await.LIMIT)).as(probe::logTail).isZero();
            assertThat(probe.output())
                    .contains(
                            "LZ4: 10000",
                            "ZSTD: 10000",
                            "error: RESOURCE_NOT_FOUND",
                            "meters: true",
                            "native: true true");
        }
    }

    @Test
    void nothingInTheJarCanCollideWithAnotherLibrary() throws IOException {
        try (JarFile jar = new JarFile(ApplicationProject.SHADED_JAR.toFile())) {
            assertThat(jar.stream().filter(entry -> !entry.isDirectory()).map(ZipEntry::getName))
                    .filteredOn(name -> !name.matches("io/millrace/(client|common|shaded)/.*|META-INF/maven/.*"))
                    .filteredOn(name -> !name.matches("META-INF/(services/|native/(lib)?)io.millrace.shaded.*"))
                    .containsExactlyInAnyOrder(
                            "META-INF/MANIFEST.MF", "META-INF/LICENSE", "META-INF/NOTICE", "META-INF/THIRD-PARTY.txt");
        }
    }

    /** An adapter whose library was relocated or bundled could not take the application's registry or tracer. */
    @Test
    void theSdkUsesTheApplicationsLibrariesForLogsMetricsAndTraces() {
        StringWriter out = new StringWriter();
        ToolProvider.findFirst("jdeps")
                .orElseThrow()
                .run(
                        new PrintWriter(out),
                        new PrintWriter(out),
                        "-include",
                        "io\\.millrace\\.client\\..*",
                        ApplicationProject.SHADED_JAR.toString());
        String theirs = "(org\\.slf4j|io\\.micrometer|io\\.prometheus|io\\.opentelemetry|org\\.jspecify).*";

        assertThat(out.toString()).doesNotContainPattern("shaded\\." + theirs);
        assertThat(out.toString()
                        .lines()
                        .filter(line -> line.startsWith(" ") && line.endsWith("not found"))
                        .map(line -> line.strip().split("\\s+", -1)[2]))
                .contains("org.slf4j", "io.micrometer.core.instrument", "io.prometheus.client", "io.opentelemetry.api")
                .allMatch(name -> name.matches(theirs));
    }
}
