package io.millrace.controller.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.command.Response;
import io.millrace.controller.command.World;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.undelete.command.UndeleteCommands;
import io.millrace.proto.api.v1.DeleteStreamRequest;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** DeleteStream waits for the fence of a stream that is kept, but not for a replica group that stays down. */
class StreamDeletionsTest implements AdminBackend {
    private final World world = World.withGroups().stream("s", 1);
    private final SimulatedEnvironment env = new SimulatedEnvironment(1);

    @Test
    void itRespondsWhenTheShardsAreFenced() {
        CompletableFuture<Void> response = delete();
        env.runFor(Duration.ofSeconds(1));
        assertThat(response).isNotDone();

        world.accept(UndeleteCommands.fenced(world.image().processes().lastKey()));
        env.runFor(Duration.ofMillis(100));

        assertThat(response).isCompleted();
    }

    @Test
    void itRespondsWhileTheFenceIsStillBeingRetried() {
        CompletableFuture<Void> response = delete();

        env.runFor(Duration.ofSeconds(3));

        assertThat(response).isCompleted();
        assertThat(DeletedStreams.beingFenced(world.image())).hasSize(1);
    }

    private CompletableFuture<Void> delete() {
        return new StreamDeletions(this, env.timers())
                .delete(DeleteStreamRequest.newBuilder().setStreamName("s").build());
    }

    @Override
    public MetadataImage image() {
        return world.image();
    }

    @Override
    public CompletableFuture<Response> propose(MetadataEntry command) {
        return CompletableFuture.completedFuture(world.accept(UndeleteCommands.keeping(command)));
    }

    @Override
    public Liveness liveness() {
        throw new AssertionError("A deletion does not depend on which nodes are alive.");
    }

    @Override
    public CompletableFuture<Void> upToDate() {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public boolean leads() {
        return true;
    }

    @Override
    public Optional<String> otherLeaderEndpoint() {
        return Optional.empty();
    }
}
