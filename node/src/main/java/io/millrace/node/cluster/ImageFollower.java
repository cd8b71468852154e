package io.millrace.node.cluster;

import io.grpc.Context;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ExponentialBackoff;
import io.millrace.common.grpc.Channels;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.internal.v1.FollowImageRequest;
import io.millrace.proto.internal.v1.ImageUpdate;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains a node's copy of the metadata by following one controller's stream of changes. If the stream fails, it
 * resumes from its current version at another controller. It switches to the leading controller once that is known,
 * because the others learn of a change only with the next Raft message, up to half an election timeout later. It never
 * reverts to an older image. The listener is called on a gRPC thread, for one image at a time.
 */
public final class ImageFollower implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ImageFollower.class);
    private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(50, 2000);

    private final NodeId self;
    private final List<String> controllers;
    private final Channels channels;
    private final Environment env;
    private final RandomSource random;
    private final Consumer<MetadataImage> listener;

    private volatile MetadataImage image = MetadataImage.EMPTY;
    private @Nullable Following following;
    private int controller;
    private Duration pause = BACKOFF.initial();
    private Timers.@Nullable Timer retry;
    private boolean closed;

    /**
     * Creates a follower that is idle until {@link #start} is called.
     *
     * @param controllers the {@code host:port} of each controller's gRPC API, tried from the first
     * @param listener receives each new image
     */
    public ImageFollower(
            NodeId self,
            List<String> controllers,
            Channels channels,
            Environment env,
            Consumer<MetadataImage> listener) {
        this.self = self;
        this.controllers = List.copyOf(controllers);
        this.channels = channels;
        this.env = env;
        this.random = env.random("image-follower");
        this.listener = listener;
    }

    /** Switches to the leading controller, which publishes changes first. */
    public synchronized void prefer(String endpoint) {
        int index = controllers.indexOf(endpoint);
        if (index < 0) {
            return;
        }
        controller = index;
        if (following != null && !following.endpoint.equals(endpoint)) {
            following.cancel();
            connect();
        }
    }

    /** Returns the latest image, or the empty image if none has been received. */
    public MetadataImage image() {
        return image;
    }

    /** Starts following a controller. */
    public synchronized void start() {
        connect();
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (retry != null) {
            retry.cancel();
        }
        if (following != null) {
            following.cancel();
        }
    }

    private synchronized void connect() {
        if (closed) {
            return;
        }
        String endpoint = controllers.get(controller % controllers.size());
        Following next = new Following(endpoint, image);
        following = next;
        FollowImageRequest request = FollowImageRequest.newBuilder()
                .setNodeId(self.value())
                .setFromVersion(image.version())
                .setReadsResharded(true)
                .build();
        // A client's call may have found the new leader, and the stream must not end with that call.
        Context.ROOT.run(
                () -> ControllerServiceGrpc.newStub(channels.to(endpoint)).followImage(request, next));
    }

    private synchronized void ended(Following which, String reason) {
        if (closed || following != which) {
            return;
        }
        LOG.debug("Metadata stream from {} ended: {}", which.endpoint, reason);
        following = null;
        controller++;
        Duration wait = pause.plusMillis(random.nextInt((int) pause.toMillis()));
        pause = BACKOFF.next(pause);
        retry = env.timers().after(wait, this::connect);
    }

    private synchronized boolean accept(Following from, MetadataImage next) {
        if (closed || following != from) {
            return false;
        }
        pause = BACKOFF.initial();
        if (next.version() < image.version()) {
            return false; // this controller has not caught up, so keep the newer image
        }
        image = next;
        return true;
    }

    /** One stream of changes. Its callbacks are serialized. */
    private final class Following implements ClientResponseObserver<FollowImageRequest, ImageUpdate> {

        private final String endpoint;
        private final ImageAssembler images;
        private @Nullable ClientCallStreamObserver<FollowImageRequest> call;

        Following(String endpoint, MetadataImage from) {
            this.endpoint = endpoint;
            images = new ImageAssembler(from);
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<FollowImageRequest> started) {
            call = started;
        }

        @Override
        public void onNext(ImageUpdate update) {
            try {
                images.add(update).ifPresent(this::publish);
            } catch (RuntimeException e) {
                // All later changes depend on this one, so reconnect, which fetches a snapshot if necessary.
                LOG.error("Cannot apply metadata version {} from {}", update.getVersion(), endpoint, e);
                cancel();
                ended(this, "unusable update");
            }
        }

        @Override
        public void onError(Throwable failure) {
            ended(this, String.valueOf(failure.getMessage()));
        }

        @Override
        public void onCompleted() {
            ended(this, "completed");
        }

        void cancel() {
            ClientCallStreamObserver<FollowImageRequest> started = call;
            if (started != null) {
                started.cancel("the follower is switching to another controller", null);
            }
        }

        private void publish(MetadataImage next) {
            if (accept(this, next)) {
                listener.accept(next);
            }
        }
    }
}
