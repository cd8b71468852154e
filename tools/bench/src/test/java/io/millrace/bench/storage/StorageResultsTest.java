package io.millrace.bench.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StorageResultsTest {
    @ParameterizedTest
    @CsvSource({"12,12,0,ok", "12.1,12,1,MISSED", "0,12,1,MISSED", "0,Infinity,0,-"})
    void aCountMustBeMeasuredAndWithinItsLimit(double measured, double limit, int missed, String verdict) {
        StorageResults results = new StorageResults();
        results.add(new StorageResults.Count("read", "plain", 0, 10, measured, limit));

        assertThat(results.missed()).isEqualTo(missed);
        assertThat(results.table().get(1)).endsWith(verdict);
        assertThat(results.json(true)).contains("\"missed\":" + missed);
    }
}
