package io.millrace.testcontainers;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.testcontainers.containers.ContainerLaunchException;
import org.testcontainers.containers.output.FrameConsumerResultCallback;
import org.testcontainers.containers.output.OutputFrame;
import org.testcontainers.containers.wait.strategy.AbstractWaitStrategy;

/** Waits until the server says that it is ready. If it exits instead, this fails at once, with the server's own words. */
final class ReadyLine extends AbstractWaitStrategy {
    @Override
    protected void waitUntilReady() {
        CompletableFuture<Boolean> ready = new CompletableFuture<>();
        FrameConsumerResultCallback log = new FrameConsumerResultCallback();
        log.addConsumer(OutputFrame.OutputType.STDOUT, frame -> {
            if (frame.getType() == OutputFrame.OutputType.END) {
                ready.complete(false);
            } else if (frame.getUtf8String().startsWith("Millrace is ready")) {
                ready.complete(true);
            }
        });
        try (log) {
            waitStrategyTarget
                    .getDockerClient()
                    .logContainerCmd(waitStrategyTarget.getContainerId())
                    .withFollowStream(true)
                    .withStdOut(true)
                    .withSince(0)
                    .exec(log);
            if (!ready.completeOnTimeout(false, startupTimeout.toMillis(), TimeUnit.MILLISECONDS)
                    .join()) {
                throw new ContainerLaunchException("Millrace did not become ready:\n" + waitStrategyTarget.getLogs());
            }
        } catch (IOException e) {
            throw new ContainerLaunchException("The log of the container cannot be read.", e);
        }
    }
}
