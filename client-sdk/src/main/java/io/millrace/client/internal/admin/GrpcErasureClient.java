package io.millrace.client.internal.admin;

import com.google.protobuf.ByteString;
import io.millrace.client.ErasureClient;
import io.millrace.client.internal.net.BlockingCalls;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.ExponentialBackoff;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.EraseKeysResponse;
import io.millrace.proto.api.v1.ErasureServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** {@link ErasureClient} over ErasureService. Holds no state. */
public final class GrpcErasureClient implements ErasureClient {

    /** A step may have to wait for the cleaner, for a commit and for the rate limit. */
    private static final Duration STEP_TIME = Duration.ofSeconds(30);

    private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(200, 5000);
    private static final int MAX_ATTEMPTS = 8;

    private final BlockingCalls calls;
    private final Duration timeout;

    public GrpcErasureClient(BlockingCalls calls, Duration timeout) {
        this.calls = calls;
        this.timeout = timeout;
    }

    @Override
    public Progress erase(String stream, List<byte[]> keys, Set<Option> options, Consumer<Progress> listener) {
        EraseKeysRequest.Builder request = EraseKeysRequest.newBuilder()
                .setStreamName(stream)
                .setDryRun(options.contains(Option.DRY_RUN))
                .setWithAggregates(options.contains(Option.WITH_AGGREGATES));
        keys.forEach(key -> request.addKeys(ByteString.copyFrom(key)));
        Progress progress = new Progress(0, 0, 0, "");
        do {
            EraseKeysResponse step = step(request.build());
            progress = new Progress(
                    progress.erasedRecords() + step.getErasedRecords(),
                    progress.keptAggregates() + step.getKeptAggregates(),
                    progress.searchedBytes() + step.getSearchedBytes(),
                    step.getActivity(),
                    progress.erasedCopies() + step.getErasedCopies(),
                    Stream.concat(progress.destinations().stream(), step.getDestinationsList().stream())
                            .distinct()
                            .toList(),
                    step.getUnsavedPlacesList());
            listener.accept(progress);
            request.setContinuation(step.getContinuation());
        } while (!request.getContinuation().isEmpty());
        return progress;
    }

    /** Steps are idempotent, so an unknown outcome is retried too. */
    private EraseKeysResponse step(EraseKeysRequest request) {
        for (int attempt = 1; ; attempt++) {
            try {
                return calls.call(
                        timeout.plus(STEP_TIME),
                        (channel, left, reply) -> ErasureServiceGrpc.newStub(channel)
                                .withDeadlineAfter(left.toNanos(), TimeUnit.NANOSECONDS)
                                .eraseKeys(request, reply));
            } catch (MillraceException e) {
                boolean passing = e.code() == ErrorCode.OUTCOME_UNKNOWN
                        || e.code() == ErrorCode.UNAVAILABLE
                        || e.code() == ErrorCode.TIMEOUT
                        || e.code().deniesLeadership();
                if (!passing || attempt == MAX_ATTEMPTS) {
                    throw e;
                }
                calls.pause(BACKOFF.delay(attempt));
            }
        }
    }
}
