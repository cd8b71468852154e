package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.splunk.SplunkRecipient;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.http.AllowedHost;
import io.millrace.workers.http.AllowedHosts;
import io.millrace.workers.http.EndpointCaller;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever a collector does, each record is indexed or in the error output before the checkpoint passes it. */
class SplunkDeliveryTest {

    private static final Duration ACK_TIMEOUT = Duration.ofSeconds(180);

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final TestShard shard = new TestShard(5);
    private MockCollector splunk;
    private EndpointCaller caller;
    private boolean acksOptional;

    @BeforeEach
    void start() throws IOException {
        splunk = new MockCollector();
        caller = new EndpointCaller(
                new AllowedHosts(List.of(AllowedHost.parse(splunk.url()))),
                SystemDefaultDnsResolver.INSTANCE,
                environment.timers(),
                EndpointCaller.LONGEST_REQUEST,
                1);
        shard.calls = caller;
    }

    @AfterEach
    void stop() {
        caller.close();
        splunk.close();
    }

    private ShardDelivery deliver(boolean events, int retrySeconds) {
        Target plain = TestShard.target(Compression.NONE);
        Route to = plain.route();
        Output output = new Output.Remote(
                new SplunkRecipient(
                        splunk.url() + "/services/collector/", MockCollector.TOKEN, events, ACK_TIMEOUT, acksOptional),
                Duration.ofSeconds(retrySeconds));
        Route route = new Route(
                output, to.bucket(), to.names(), to.traits(), to.compression(), to.freshness(), 1 << 20, to.backup());
        ShardDelivery delivery =
                shard.hold(environment, new Target("d", "d-1", plain.arn(), List.of(), route), Steps.NONE, 64 << 20);
        shard.records.forEach(delivery::take);
        delivery.cutEarly();
        return delivery;
    }

    private void records(String... payloads) {
        shard.records.clear();
        for (String payload : payloads) {
            shard.records.add(TestShard.record(shard.records.size(), 0, payload.replace('\'', '"')));
        }
    }

    private List<String> failed() {
        assertThat(shard.unread()).isEmpty();
        return shard.store.lines("data/").stream()
                .map(line -> new String(
                        FailedRecord.parse(line, new ErrorSource("s", 0), 0)
                                .record()
                                .data(),
                        StandardCharsets.UTF_8))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 24, 25})
    void eachRawRecordIsOneEventAndBatchesShareAChannel(int successCode) {
        splunk.successCode = successCode;
        ShardDelivery delivery = deliver(false, 300);
        shard.records.add(TestShard.record(9, 0, "K\u00f6ln"));
        delivery.take(shard.records.get(5));
        delivery.cutEarly();

        assertThat(splunk.indexed).isEqualTo(shard.payloads());
        assertThat(failed()).isEmpty();
        assertThat(splunk.channels).hasSize(1);
    }

    /** All documented failures that are not about the data, a lost connection, a proxy's error and a wrong server. */
    @ParameterizedTest
    @CsvSource({
        "403,1", "401,2", "401,3", "403,4", "500,8", "503,9", "400,10", "400,11", "400,14", "400,16", "503,18",
        "503,19", "503,20", "400,21", "400,22", "503,23", "429,26", "429,27", "0,-1", "502,-1", "302,-1", "200,-1"
    })
    void aFailedRequestOrPollIsRepeatedBeforeTheCheckpoint(int status, int code) {
        splunk.dataFailures.add(MockCollector.Reply.of(status, code));
        splunk.ackFailures.add(MockCollector.Reply.of(status, code));

        deliver(false, 300);
        assertThat(shard.checkpoint).isNull();
        environment.runFor(Duration.ofSeconds(5));

        assertThat(splunk.indexed).isEqualTo(shard.payloads());
        assertThat(failed()).isEmpty();
    }

    @Test
    void recordsThatAreAcceptedButNeverAcknowledgedAreSentAgain() {
        splunk.losesEvents = true;
        deliver(false, 300);
        assertThat(shard.checkpoint).isNull();

        splunk.losesEvents = false;
        environment.runFor(Duration.ofSeconds(5));

        assertThat(splunk.indexed).isEqualTo(shard.payloads());
        assertThat(failed()).isEmpty();
    }

    @Test
    void afterTheRetriesTheErrorOutputHasTheRecordsButNotTheToken() {
        splunk.dataFailures.add(MockCollector.Reply.of(403, 1));
        deliver(false, 0);

        assertThat(failed()).isEqualTo(shard.payloads());
        assertThat(shard.store.lines("data/")).allMatch(line -> line.contains("Failure 1 of ***"));
    }

    @Test
    void withoutAcknowledgementsRecordsAreKeptAndNotSentAgain() {
        splunk.acksEnabled = false;
        deliver(false, 300);

        assertThat(failed()).isEqualTo(shard.payloads());
        assertThat(shard.store.lines("data/")).allMatch(line -> line.contains("Splunk.AcknowledgementsDisabled"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 24, 25})
    void ifAcknowledgmentsAreOptionalOnlySplunksOwnSuccessCounts(int successCode) {
        acksOptional = true;
        splunk.acksEnabled = false;
        splunk.successCode = successCode;
        check(splunk.url(), MockCollector.TOKEN);
        splunk.dataFailures.add(new MockCollector.Reply(200, "<html>Sign in</html>"));

        deliver(false, 300);
        assertThat(shard.checkpoint).isNull();
        environment.runFor(Duration.ofSeconds(5));

        assertThat(splunk.indexed).isEqualTo(shard.payloads());
        assertThat(failed()).isEmpty();
    }

    @Test
    void optionalAcknowledgmentsAreAwaitedIfSplunkOffersThem() {
        acksOptional = true;
        recordsThatAreAcceptedButNeverAcknowledgedAreSentAgain();
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 6, 7, 12, 13, 15})
    void anEventThatSplunkRejectsDoesNotStopTheOthers(int code) {
        String bad = "{'event':'x','code':" + code + "}";
        records("{'event':'a'}{'event':'b'}", "{'event':'c'}", bad, "{'event':'d'}", "{'event':'e'}", bad);
        deliver(true, 300);

        assertThat(splunk.indexed).containsOnly("a", "b", "c", "d", "e");
        assertThat(failed()).containsExactly(bad.replace('\'', '"'), bad.replace('\'', '"'));
        assertThat(shard.count("millrace_delivery_records_total")).isEqualTo(4);
    }

    @Test
    void recordsThatAreNoEventsAreNotSentAndCauseNoDuplicates() {
        records("{'event':'a'}", "text", "", "{'id':1}", "{'event':''}", "{'event':'cut", "[]", "{'event':\n'b'}");
        deliver(true, 300);

        assertThat(splunk.indexed).containsExactly("a", "b");
        assertThat(failed()).isEqualTo(shard.payloads().subList(1, 7));
    }

    @Test
    void aRequestThatIsTooLargeIsSplit() {
        splunk.maxBodyBytes = 10;
        records("one", "two", "much too long", "three", "four");
        deliver(false, 300);

        assertThat(splunk.indexed).containsExactlyInAnyOrder("one", "two", "three", "four");
        assertThat(failed()).containsExactly("much too long");
    }

    private void check(String url, String token) {
        new SplunkRecipient(url, token, false, ACK_TIMEOUT, acksOptional).check(caller);
    }

    @Test
    void theCheckNamesWhatMustBeCorrected() {
        check(splunk.url() + "/services/collector/event/1.0", MockCollector.TOKEN);
        assertThatThrownBy(() -> check(splunk.url(), "wrong")).hasMessageContaining("rejects the token");
        assertThatThrownBy(() -> check(splunk.url() + "/en-US", MockCollector.TOKEN))
                .hasMessageContaining("correct the URL");
        assertThatThrownBy(() -> check(splunk.url().replace("http:", "https:"), MockCollector.TOKEN))
                .hasMessageContaining("delivery.allowed-hosts");
        splunk.acksEnabled = false;
        assertThatThrownBy(() -> check(splunk.url(), MockCollector.TOKEN))
                .hasMessageContaining("enable indexer acknowledgement");
    }
}
