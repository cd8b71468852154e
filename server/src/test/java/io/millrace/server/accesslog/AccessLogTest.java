package io.millrace.server.accesslog;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.protobuf.ByteString;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.server.config.ConfigLoader;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AccessLogTest {

    private final CollectorRegistry metrics = new CollectorRegistry();

    @TempDir
    Path directory;

    @Test
    void writesALineOfJsonForEachEntry() throws IOException {
        try (AccessLog log = open(directory.resolve("log"))) {
            log.add(JsonNodeFactory.instance.objectNode().put("eventName", "line\nbreak \" quote"));
            log.add(JsonNodeFactory.instance.objectNode().put("eventName", "second"));
        }
        List<String> lines = Files.readAllLines(directory.resolve("log/access.log"));
        assertThat(lines).hasSize(2);
        JsonNode first = new ObjectMapper().readTree(lines.get(0));
        assertThat(first.get("eventName").asText()).isEqualTo("line\nbreak \" quote");
        assertThat(lost()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"log", "my data 100%", "my%20data", "%i (a) {b} \\c"})
    void keepsOlderFilesUpToTheirNumber(String name) throws IOException {
        try (AccessLog log = open(directory.resolve(name))) {
            for (int i = 0; i < 5_000; i++) {
                log.add(JsonNodeFactory.instance.objectNode().put("eventName", "x".repeat(100)));
            }
        }
        try (var files = Files.list(directory.resolve(name))) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .contains("access.log", "access.log.1", "access.log.2")
                    .hasSizeLessThanOrEqualTo(3);
        }
    }

    /** As a disk that is full or gone. */
    @Test
    void aDirectoryThatCannotBeWrittenCostsLinesAndNothingElse() throws IOException {
        Path file = Files.createFile(directory.resolve("file"));
        try (AccessLog log = open(file)) {
            log.add(JsonNodeFactory.instance.objectNode().put("eventName", "lost"));
        }
        assertThat(lost()).isPositive();
    }

    @Test
    void leavesRecordsOutAndCutsLongTexts() {
        assertThat(RequestJson.of(PutRecordRequest.newBuilder()
                                .setStreamName("orders")
                                .setData(ByteString.copyFromUtf8("private"))
                                .build())
                        .toString())
                .contains("orders")
                .doesNotContain("private")
                .doesNotContain("cHJpdmF0ZQ");
        assertThat(RequestJson.of(CreateStreamRequest.newBuilder()
                                .setStreamName("s".repeat(5_000))
                                .build())
                        .toString())
                .hasSizeLessThan(600);
    }

    private AccessLog open(Path logs) {
        Map<String, String> settings = Map.of("access-log.file-size", "64KiB", "access-log.files", "2");
        return new AccessLog(logs, ConfigLoader.of(settings).accessLog(), metrics);
    }

    private double lost() {
        return metrics.getSampleValue("millrace_access_log_lost_total");
    }
}
