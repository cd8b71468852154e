package io.millrace.chaos.whole;

import io.millrace.chaos.history.Outcome;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.IntStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.model.SendMessageBatchRequestEntry;

/** Sends SQS batches with one message for each of its groups. It repeats some, which the queue must store only once. */
final class FifoWriter implements BatchWriter {
    private static final int GROUPS = 10;
    private static final int REPEAT_EVERY = 10;

    private final String name;
    private final Journal journal;
    private final List<SqsClient> clients;
    private final String url;
    private int calls;

    FifoWriter(String name, Cluster cluster, Journal journal) {
        this.name = name;
        this.journal = journal;
        clients = AwsClients.of(cluster, SqsClient::builder);
        url = cluster.controllers().get(0).gateway() + "/000000000000/" + Streams.JOBS;
    }

    @Override
    public boolean write() {
        List<Draft> drafts = IntStream.range(0, GROUPS)
                .mapToObj(group -> journal.draft(Streams.JOBS, name + "-" + group))
                .toList();
        boolean stored = send(drafts);
        if (!stored || calls % REPEAT_EVERY == 0) {
            stored |= send(drafts);
        }
        for (Draft draft : drafts) {
            journal.wrote(draft, draft.id(), stored ? Outcome.OK : Outcome.INFO, "");
        }
        return stored;
    }

    private boolean send(List<Draft> drafts) {
        List<SendMessageBatchRequestEntry> entries = drafts.stream()
                .map(draft -> SendMessageBatchRequestEntry.builder()
                        .id(draft.key())
                        .messageGroupId(draft.key())
                        .messageDeduplicationId(Integer.toString(draft.id()))
                        .messageBody(draft.json())
                        .build())
                .toList();
        try {
            var response = clients.get(calls++ % clients.size())
                    .sendMessageBatch(request -> request.queueUrl(url).entries(entries));
            return response.successful().size() == drafts.size();
        } catch (SdkException | UncheckedIOException e) {
            journal.note(name + ": " + e.getMessage());
            return false;
        }
    }

    @Override
    public void close() {
        clients.forEach(SqsClient::close);
    }
}
