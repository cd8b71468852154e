package io.millrace.chaos.whole;

import io.millrace.chaos.history.Outcome;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.IntStream;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.PutRecordsRequestEntry;
import software.amazon.awssdk.services.kinesis.model.PutRecordsResultEntry;

/** Calls PutRecords on each gateway in turn, with one record for each of its keys. It repeats some calls, as a client does that lost the response. */
final class KinesisWriter implements BatchWriter {
    private static final int BATCHES_PER_REPETITION = 10;

    private final String name;
    private final int keys;
    private final Journal journal;
    private final List<KinesisClient> clients;
    private int calls;
    private int batches;

    KinesisWriter(String name, int keys, Cluster cluster, Journal journal) {
        this.keys = keys;
        this.name = name;
        this.journal = journal;
        clients = AwsClients.of(cluster, KinesisClient::builder);
    }

    @Override
    public boolean write() {
        List<Draft> drafts = IntStream.range(0, keys)
                .mapToObj(key -> journal.draft(Streams.CLICKS, name + "-" + key))
                .toList();
        List<PutRecordsResultEntry> results = put(drafts);
        int sends = 1;
        if (++batches % BATCHES_PER_REPETITION == 0) {
            sends++;
            put(drafts);
        }
        boolean complete = true;
        for (int i = 0; i < keys; i++) {
            boolean stored = i < results.size() && results.get(i).sequenceNumber() != null;
            Draft draft = drafts.get(i);
            journal.wrote(
                    draft,
                    draft.id(),
                    sends,
                    stored ? Outcome.OK : Outcome.INFO,
                    stored ? results.get(i).sequenceNumber() : "");
            complete &= stored;
        }
        return complete;
    }

    private List<PutRecordsResultEntry> put(List<Draft> drafts) {
        List<PutRecordsRequestEntry> entries = drafts.stream()
                .map(draft -> PutRecordsRequestEntry.builder()
                        .partitionKey(draft.key())
                        .data(SdkBytes.fromUtf8String(draft.json()))
                        .build())
                .toList();
        try {
            return clients.get(calls++ % clients.size())
                    .putRecords(request -> request.streamName(Streams.CLICKS).records(entries))
                    .records();
        } catch (SdkException | UncheckedIOException e) {
            journal.note(name + ": " + e.getMessage());
            return List.of();
        }
    }

    @Override
    public void close() {
        clients.forEach(KinesisClient::close);
    }
}
