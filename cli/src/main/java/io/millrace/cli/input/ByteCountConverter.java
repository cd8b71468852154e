package io.millrace.cli.input;

import io.millrace.common.text.ByteCounts;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Bytes or bytes per second with a decimal or binary unit: 50MB/s, 2TB, 512MiB. */
public final class ByteCountConverter implements ITypeConverter<Double> {

    @Override
    public Double convert(String text) {
        return ByteCounts.parse(text)
                .orElseThrow(() -> new TypeConversionException(
                        "'" + text + "' is not a size; use a value such as 50MB/s, 2TB or 512MiB"));
    }
}
