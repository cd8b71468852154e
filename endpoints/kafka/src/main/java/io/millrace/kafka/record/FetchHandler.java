package io.millrace.kafka.record;

import io.millrace.common.fetch.BufferPool;
import io.millrace.kafka.api.ByteBudget;
import io.millrace.kafka.api.Handler;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.api.TopicRef;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;

/**
 * Serves Fetch, with sessions (KIP-227) or without. A connection has at most one session, which ends with it. A client for whose
 * session there is no room lists all its partitions in every request.
 */
final class FetchHandler implements Handler<FetchRequestData> {

    private final FetchReader reader;
    private final ByteBudget sessionMemory;

    FetchHandler(ByteBudget responses, ByteBudget sessionMemory, BufferPool buffers) {
        reader = new FetchReader(responses, buffers);
        this.sessionMemory = sessionMemory;
    }

    @Override
    public CompletableFuture<FetchResponseData> handle(RequestContext context, FetchRequestData request) {
        FetchSession session = context.client()
                .attachment(FetchSession.class, () -> new FetchSession(sessionMemory, context.backend()));
        Errors error = session.accept(request, context.version() >= FetchReader.TOPIC_ID_VERSION);
        if (error != Errors.NONE) {
            return CompletableFuture.completedFuture(new FetchResponseData().setErrorCode(error.code()));
        }
        return TopicRef.awaitIds(context, request.topics().stream().map(FetchTopic::topicId))
                .thenCompose(known -> session.isOpen() && request.sessionEpoch() != FetchMetadata.FINAL_EPOCH
                        ? new SessionFetch(reader, session, context, request).start()
                        : withoutSession(context, request));
    }

    private CompletableFuture<FetchResponseData> withoutSession(RequestContext context, FetchRequestData request) {
        return reader.read(
                        context,
                        request,
                        request.topics(),
                        new FetchReader.Mode(FetchReader.waitMillis(request), false, false))
                .thenApply(FetchReader.Result::response);
    }
}
