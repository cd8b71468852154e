package io.millrace.delivery.parquet;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.schema.Moments;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDate;
import java.time.temporal.ChronoField;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.LogicalTypeAnnotation;
import org.apache.parquet.schema.LogicalTypeAnnotation.TimeUnit;
import org.apache.parquet.schema.PrimitiveType.PrimitiveTypeName;
import org.apache.parquet.schema.Type;
import org.apache.parquet.schema.Types;

/** Points in time, in UTC, and days, as they are written. */
enum TimeCell implements Cell {
    TIMESTAMP {
        @Override
        public void take(JsonNode value, DataOutputStream row) throws MisfitException, IOException {
            String text = value.isTextual() ? value.textValue() : "";
            Instant moment = Moments.parse(text)
                    .or(() -> Numbers.find(value)
                            .filter(number -> !Moments.looksLikeDate(text))
                            .flatMap(Moments::of))
                    .orElseThrow(() -> new MisfitException(
                            value, "is no time, such as \"2026-05-17T10:05:00Z\" or seconds since 1970"));
            // Not by way of nanoseconds, which overflow outside the years 1677 to 2262.
            row.writeLong(moment.getEpochSecond() * MICROS_PER_SECOND + moment.get(ChronoField.MICRO_OF_SECOND));
        }

        @Override
        public void give(ByteBuffer row, RecordConsumer file) {
            file.addLong(row.getLong());
        }

        @Override
        public Type type(String name) {
            return Types.optional(PrimitiveTypeName.INT64)
                    .as(LogicalTypeAnnotation.timestampType(true, TimeUnit.MICROS))
                    .named(name);
        }
    },
    DATE {
        @Override
        public void take(JsonNode value, DataOutputStream row) throws MisfitException, IOException {
            LocalDate date = Moments.date(value.asText())
                    .orElseThrow(() -> new MisfitException(value, "is no date, such as \"2026-05-17\""));
            row.writeInt(Math.toIntExact(date.toEpochDay()));
        }

        @Override
        public void give(ByteBuffer row, RecordConsumer file) {
            file.addInteger(row.getInt());
        }

        @Override
        public Type type(String name) {
            return Types.optional(PrimitiveTypeName.INT32)
                    .as(LogicalTypeAnnotation.dateType())
                    .named(name);
        }
    };

    private static final long MICROS_PER_SECOND = 1_000_000;
}
