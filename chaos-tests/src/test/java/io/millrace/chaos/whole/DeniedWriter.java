package io.millrace.chaos.whole;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.chaos.history.Outcome;
import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.client.Producer;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.util.List;
import java.util.Optional;

/** A user whose policy gains and loses a Deny. The ledger shows whether a rejected record appears anywhere. For one thread at a time. */
final class DeniedWriter {

    private static final String NAME = "contractor";
    private static final String POLICY = """
            {"Version": "2012-10-17", "Statement": [
              {"Effect": "Allow", "Action": "kinesis:*", "Resource": "*"},
              {"Effect": "%s", "Action": "kinesis:PutRecord*", "Resource": "arn:aws:kinesis:*:*:stream/%s"}]}
            """;

    private final Cluster cluster;
    private final Journal journal;
    private final Waits waits;
    private Optional<NewAccessKey> key = Optional.empty();

    DeniedWriter(Cluster cluster, Journal journal, Waits waits) {
        this.cluster = cluster;
        this.journal = journal;
        this.waits = waits;
    }

    /** Changes the policy twice while the user stays connected, and waits for each effect. */
    boolean denyAndAllow() {
        setEffect("Allow");
        if (key.isEmpty()) {
            cluster.client().access().putIdentity(new IdentityDescription("user/" + NAME, List.of(NAME), List.of()));
            key = Optional.of(cluster.client().access().createAccessKey(NAME, ""));
        }
        try (MillraceClient client = MillraceClient.builder()
                .endpoint(cluster.endpoints())
                .plaintext()
                .accessKey(key.get().key().id(), key.get().secret())
                .build()) {
            waits.until(NAME + " may write", () -> put(client) == Outcome.OK);
            setEffect("Deny");
            waits.until(NAME + " is denied", () -> put(client) == Outcome.FAIL);
            setEffect("Allow");
            waits.until(NAME + " may write again", () -> put(client) == Outcome.OK);
        }
        return true;
    }

    private void setEffect(String effect) {
        waits.accepted(
                "the policy is stored",
                () -> cluster.client().access().putPolicy(NAME, POLICY.formatted(effect, Streams.CLICKS)));
    }

    private Outcome put(MillraceClient client) {
        Draft draft = journal.draft(Streams.CLICKS, NAME);
        Outcome outcome = Outcome.OK;
        try (Producer producer = client.producer(Streams.CLICKS)) {
            producer.put(NAME, draft.json().getBytes(UTF_8));
        } catch (MillraceException e) {
            journal.note(NAME + ": " + e.getMessage());
            outcome = e.code() == ErrorCode.ACCESS_DENIED ? Outcome.FAIL : Outcome.INFO;
        }
        journal.wrote(draft, draft.id(), outcome, "");
        return outcome;
    }
}
