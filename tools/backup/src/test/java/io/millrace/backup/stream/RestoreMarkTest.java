package io.millrace.backup.stream;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RestoreMarkTest {

    /** An interrupted restore looks for this folder when its place has got a newer backup. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "/backups/prod/20260701T020000Z",
                "/backups/why?/20260701T020000Z/",
                "s3://backups/prod/20260701T020000Z",
                "azure://shop/backups/prod/20260701T020000Z",
                "azure://shop/backups/prod/20260701T020000Z?credential=workload-identity",
                "azure://shop/backups/prod/20260701T020000Z/?key-file=/etc/millrace/azure.key"
            })
    void aBackupIsNamedAfterItsFolder(String location) {
        assertThat(RestoreMark.folderOf(location)).isEqualTo("20260701T020000Z");
    }
}
