package io.millrace.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.prometheus.client.Counter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class BoundedExecutorTest {

    private final Queue<Runnable> pool = new ArrayDeque<>();
    private final List<String> ran = new ArrayList<>();
    private final Counter.Child overflows = new Counter.Child();
    private final BoundedExecutor executor = new BoundedExecutor("test", 2, pool::add, overflows::inc);

    @Test
    void rejectsTasksBeyondTheLimitUntilOneHasStarted() {
        executor.execute(() -> ran.add("a"));
        executor.execute(() -> ran.add("b"));
        assertThatThrownBy(() -> executor.execute(() -> ran.add("rejected")))
                .isInstanceOfSatisfying(
                        MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.OVERLOADED));

        pool.remove().run();
        executor.execute(() -> ran.add("c"));
        executor.executeOrRun(() -> ran.add("by the caller"));
        pool.forEach(Runnable::run);

        assertThat(ran).containsExactly("a", "by the caller", "b", "c");
        assertThat(overflows.get()).isEqualTo(2);
    }
}
