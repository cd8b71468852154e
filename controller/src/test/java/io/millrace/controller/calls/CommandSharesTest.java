package io.millrace.controller.calls;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.auth.Callers;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CommandSharesTest {

    private final CompletableFuture<Void> applied = new CompletableFuture<>();
    private int pressures;
    private final CommandShares shares = new CommandShares(() -> pressures++);

    @Test
    void aCallerThatFloodsTheLogLeavesRoomForOthers() throws Exception {
        for (int i = 0; i < CommandShares.MAX_UNITS; i++) {
            assertThat(propose("careless").isDone()).isEqualTo(i >= CommandShares.MAX_UNITS / 2);
        }
        assertThat(pressures).isEqualTo(CommandShares.MAX_UNITS / 2);

        CompletableFuture<Void> ofOther = propose("other");
        applied.complete(null);

        assertThat(ofOther).isCompleted();
        assertThat(propose("careless")).isCompleted();
    }

    private CompletableFuture<Void> propose(String user) throws Exception {
        return Callers.contextOf(
                        Callers.ANONYMOUS.toBuilder().setPrincipal(user).build())
                .call(() -> shares.admit(MetadataEntry.getDefaultInstance(), () -> applied));
    }
}
