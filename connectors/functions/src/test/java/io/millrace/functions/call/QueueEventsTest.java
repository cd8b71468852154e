package io.millrace.functions.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.MessageAttribute;
import io.millrace.client.QueueMessage;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionSpec;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class QueueEventsTest {

    private final QueueEvents events = new QueueEvents(
            EventSource.of(
                    FunctionInfo.newBuilder()
                            .setName("f")
                            .setSpec(FunctionSpec.newBuilder().setQueueName("q"))
                            .build(),
                    "us-east-1",
                    "000000000000"),
            new RecordFilters(List.of()));

    private JsonNode record(Map<String, MessageAttribute> attributes, String traceHeader) throws IOException {
        QueueMessage message = new QueueMessage(
                "id",
                "handle",
                new byte[] {'x'},
                attributes,
                "",
                "",
                "1",
                Instant.EPOCH,
                Instant.EPOCH,
                1,
                "",
                "",
                traceHeader);
        return JsonFormat.MAPPER.readTree(events.encode(message, false).json());
    }

    @Test
    void aRecordHasItsTraceHeaderAndTheDigestOfItsAttributes() throws IOException {
        JsonNode record = record(Map.of("color", MessageAttribute.of("red")), "Root=1-abc");

        assertThat(record.at("/attributes/AWSTraceHeader").asText()).isEqualTo("Root=1-abc");
        assertThat(record.path("md5OfMessageAttributes").asText()).isEqualTo("20ca9041878c8c65d5a4bf6eaf446c21");
    }

    @Test
    void otherwiseOneIsAbsentAndTheOtherNull() throws IOException {
        assertThat(record(Map.of(), "").toString())
                .doesNotContain("AWSTraceHeader")
                .contains("\"md5OfMessageAttributes\":null");
    }
}
