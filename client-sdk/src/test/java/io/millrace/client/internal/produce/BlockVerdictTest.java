package io.millrace.client.internal.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proto.api.v1.ShardBlockResult;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BlockVerdictTest {
    @ParameterizedTest
    @CsvSource({
        "OUT_OF_ORDER_SEQUENCE, true, true",
        "OUT_OF_ORDER_SEQUENCE, false, false",
        "UNKNOWN_PRODUCER, false, false"
    })
    void recognizesAnOldRepeatByItsFlag(String code, boolean duplicate, boolean stored) {
        BlockVerdict verdict = BlockVerdict.of(ShardBlockResult.newBuilder()
                .setErrorCode(code)
                .setDuplicate(duplicate)
                .setErrorMessage("any wording")
                .build());

        assertThat(verdict.isStoredLongAgo()).isEqualTo(stored);
    }
}
