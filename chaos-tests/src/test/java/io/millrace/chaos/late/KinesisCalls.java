package io.millrace.chaos.late;

import io.millrace.chaos.answers.Sent;
import io.millrace.chaos.answers.Told;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.kinesis.KinesisClient;

/** Puts one record at a time with the AWS SDK, through each server in turn. A put in doubt is repeated once. */
final class KinesisCalls implements Client {

    static final String PROTOCOL = "Kinesis";
    static final String THROTTLED = "write throttled by a disk";

    private final List<KinesisClient> servers;
    private final Journal journal;
    private int turn;

    /** @param servers stay open when this is closed */
    KinesisCalls(List<KinesisClient> servers, Journal journal) {
        this.servers = servers;
        this.journal = journal;
    }

    @Override
    public CompletableFuture<Told> send(Sent record) {
        Told told = put(record);
        return CompletableFuture.completedFuture(
                told == Told.IN_DOUBT && put(record) == Told.ACKNOWLEDGED ? Told.ACKNOWLEDGED : told);
    }

    private Told put(Sent record) {
        int brokenBefore = brokenConnections();
        try {
            var response = servers.get(turn++ % servers.size())
                    .putRecord(request -> request.streamName(record.stream())
                            .partitionKey(record.key())
                            .data(SdkBytes.fromUtf8String(String.valueOf(record.id()))));
            // The AWS SDK takes a response that broke off for an empty one.
            return response.sequenceNumber() == null ? Told.IN_DOUBT : Told.ACKNOWLEDGED;
        } catch (AwsServiceException e) {
            if (e.getMessage().contains("lacks space")) {
                journal.count(THROTTLED);
            }
            // Java's HTTP client silently repeats a request whose connection broke, so the rejection may be that of the
            // copy.
            return e.statusCode() < 500 && brokenConnections() == brokenBefore ? Told.REJECTED : Told.IN_DOUBT;
        } catch (SdkException e) {
            return Told.IN_DOUBT;
        }
    }

    private int brokenConnections() {
        return journal.countOf(Relay.event(PROTOCOL, Mishap.UNANSWERED))
                + journal.countOf(Relay.event(PROTOCOL, Mishap.OVERTAKEN));
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
}
