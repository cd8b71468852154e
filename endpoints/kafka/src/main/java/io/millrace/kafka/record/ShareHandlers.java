package io.millrace.kafka.record;

import io.millrace.kafka.api.ByteBudget;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.api.TopicRef;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.ShareRecordsRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Serves ShareFetch and ShareAcknowledge, which is a fetch that asks for no records. */
final class ShareHandlers {
    /** Share consumers repeat a rejected request at once. */
    private static final Duration REJECTION_DELAY = Duration.ofMillis(100);

    private final ByteBudget responses;
    private final ShareSessions sessions;

    ShareHandlers(ByteBudget responses, ByteBudget sessions) {
        this.responses = responses;
        this.sessions = new ShareSessions(sessions);
    }

    CompletableFuture<ShareFetchResponseData> fetch(RequestContext context, ShareFetchRequestData request) {
        return serve(context, request, true);
    }

    CompletableFuture<ShareAcknowledgeResponseData> acknowledge(
            RequestContext context, ShareAcknowledgeRequestData request) {
        return serve(context, ShareMessages.asFetch(request), false).thenApply(ShareMessages::acknowledged);
    }

    private CompletableFuture<ShareFetchResponseData> serve(
            RequestContext context, ShareFetchRequestData request, boolean isFetch) {
        ShareSession session;
        try {
            if (!context.authorize(
                    PartitionServiceGrpc.getShareRecordsMethod(),
                    ShareRecordsRequest.newBuilder()
                            .setGroupName(Objects.requireNonNullElse(request.groupId(), ""))
                            .build())) {
                throw Errors.GROUP_AUTHORIZATION_FAILED.exception();
            }
            if (!isFetch && request.shareSessionEpoch() == ShareSession.OPENING) {
                throw Errors.INVALID_SHARE_SESSION_EPOCH.exception();
            }
            ShareMessages.check(request);
            session = sessions.accept(context, request);
            if (isFetch && request.shareSessionEpoch() != ShareSession.CLOSING) {
                session.update(request);
            }
        } catch (ApiException rejection) {
            return context.delay(REJECTION_DELAY)
                    .thenApply(later -> new ShareFetchResponseData()
                            .setErrorCode(Errors.forException(rejection).code())
                            .setErrorMessage(rejection.getMessage()));
        }
        CompletableFuture<?> ready = TopicRef.awaitIds(
                        context, request.topics().stream().map(ShareFetchRequestData.FetchTopic::topicId))
                .thenCompose(known -> isFetch ? responses.reserve(0) : CompletableFuture.completedFuture(null));
        return ready.thenComposeAsync(
                granted -> new ShareExchange(context, session, request).run(),
                ready.isDone() ? Runnable::run : context.client().executor());
    }
}
