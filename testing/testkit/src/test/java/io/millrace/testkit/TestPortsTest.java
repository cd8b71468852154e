package io.millrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.FreePorts;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TestPortsTest {

    @Test
    void reservedPortsAreOutsideTheRangeOfLocalClusters() {
        assertThat(IntStream.range(0, 10).map(i -> TestPorts.row(6) + 5))
                .allMatch(last -> last < FreePorts.DEFAULT_LOWEST);
    }
}
