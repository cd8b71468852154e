package io.millrace.node.serving;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.concurrent.Pressures;
import io.millrace.common.limits.Pressure;
import io.millrace.node.fake.ManualEnvironment;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WaitingCallsTest {

    private final Pressures pressures = new Pressures(new ManualEnvironment().time());
    private final WaitingCalls calls = new WaitingCalls(100, pressures);

    @Test
    void theCallsOfOneStreamLeaveRoomForThoseOfAnother() {
        assertThat(enter("careless", 1000)).isEqualTo(100);

        assertThat(enter("ordinary", 50)).isEqualTo(50);
        assertThat(pressures.count(Pressure.WAITING_CALLS)).isEqualTo(900);

        IntStream.range(0, 50).forEach(i -> calls.leave("ordinary"));
        calls.leave("careless");
        assertThat(enter("careless", 2)).isOne();
    }

    private long enter(String stream, int count) {
        return IntStream.range(0, count).filter(i -> calls.enter(stream)).count();
    }
}
