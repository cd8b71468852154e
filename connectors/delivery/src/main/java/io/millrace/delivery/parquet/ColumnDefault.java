package io.millrace.delivery.parquet;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.schema.Column;

/** The value of a column in the rows whose records have no member for it. */
public record ColumnDefault(Column column, JsonNode value) {}
