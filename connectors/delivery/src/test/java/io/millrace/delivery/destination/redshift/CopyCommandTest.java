package io.millrace.delivery.destination.redshift;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.delivery.format.Compression;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.RedshiftTable;
import io.millrace.testkit.RedshiftStandIn;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CopyCommandTest {
    private static CopyCommand command(String table, String columns, String options) {
        return CopyCommand.of(HttpDestination.newBuilder()
                .setRoleArn(RedshiftStandIn.ROLE)
                .setRedshift(RedshiftTable.newBuilder()
                        .setName(table)
                        .setColumns(columns)
                        .setCopyOptions(options))
                .build());
    }

    @Test
    void quotedTextStaysText() {
        assertThat(command("\"a;b\".t", "x, \"y\"\"z\"", "delimiter ';'\nNULL AS '\\\\N' QUOTE 'a''b' gzip;")
                        .sql("s3://b/it's\\", Compression.GZIP))
                .isEqualTo("COPY \"a;b\".t (x, \"y\"\"z\") FROM 's3://b/it''s\\\\' IAM_ROLE '" + RedshiftStandIn.ROLE
                        + "' MANIFEST delimiter ';' NULL AS '\\\\N' QUOTE 'a''b' gzip");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a; COMMIT", "a;;", "a --", "a /*", "'a", "\"a", "'\\'';COMMIT;'", "$$a$$", "a) b", "'\0'"})
    void noPartCanEndTheStatement(String text) {
        assertThatThrownBy(() -> command(text, "", "")).hasMessageContaining("redshift.name");
        assertThatThrownBy(() -> command("t", text, "")).hasMessageContaining("redshift.columns");
        assertThatThrownBy(() -> command("t", "", text)).hasMessageContaining("redshift.copy_options");
    }

    @ParameterizedTest
    @ValueSource(strings = {"credentials", "Secret_Access_Key", "IAM_ROLE", "noload", "MAXERROR 1NOLOAD"})
    void credentialsAndOtherLoadsAreRejectedWithoutBeingShown(String word) {
        assertThatThrownBy(() -> command("t", "", word + "'hunter2'"))
                .hasMessageContaining("not have")
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void theLongestPartsFitTheStack() {
        assertThat(command("t", "a,".repeat(5000) + "a", "NULL '" + "x".repeat(10_000) + "'")
                        .options())
                .hasSize(2);
    }
}
