package io.millrace.delivery.parquet;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.delivery.format.Compression;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** PyArrow's readers are written in C++, and share no code with either writer. */
@Tag("external-tools")
@Needs(Tool.PYICEBERG)
class OrcReadersIT {
    private static final String COMPARE = """
            import pyarrow.orc, pyarrow.parquet
            expected = pyarrow.parquet.read_table('rows.parquet')
            found = pyarrow.orc.read_table('rows.orc').cast(expected.schema)
            for a, b in zip(found.to_pylist(), expected.to_pylist(), strict=True):
                assert a == b, [(name, a[name], b[name]) for name in a if a[name] != b[name]]
            print(len(found), 'equal rows')
            """;

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(names = {"NONE", "GZIP", "SNAPPY", "ZSTD"})
    void orcAndParquetHaveTheSameRows(Compression compression) throws Exception {
        compare(ColumnarSample.retail(), compression, ColumnarSample.DEFAULTS);
        compare(
                ColumnarSample.everyType(7000),
                compression,
                compression == Compression.GZIP ? ColumnarSample.TUNED : ColumnarSample.DEFAULTS);
    }

    private void compare(ColumnarSample sample, Compression compression, OrcLayout layout) throws Exception {
        Files.write(directory.resolve("rows.parquet"), sample.parquet());
        Files.write(directory.resolve("rows.orc"), sample.orc(compression, layout));
        try (Program python =
                Program.start(directory.resolve("python.log"), directory, List.of("python3", "-c", COMPARE))) {
            assertThat(python.exitCode(Duration.ofMinutes(2)))
                    .as(python::output)
                    .isZero();
            assertThat(python.output()).contains(sample.records().size() + " equal rows");
        }
    }
}
