package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.name.DeliveryStreamNames;
import io.millrace.delivery.retry.ErrorListing;
import io.millrace.delivery.retry.ErrorRetry;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.delivery.sink.Places;
import io.millrace.delivery.sink.ReservedFolders;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.Place;
import io.millrace.testkit.S3Proxy;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever a partition value is, its record gets a valid name or goes to the error output, and later records arrive. */
class PartitionNamesTest {

    private static final String FOLDERS = "data/!{partitionKeyFromQuery:k}/!{timestamp:yyyy}/";

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final TestShard shard = new TestShard(0);

    @TempDir
    Path directory;

    @BeforeEach
    void useDirectory() {
        shard.sink = new Places(
                        List.of(Place.parse("archive=" + directory)),
                        () -> ReservedFolders.NONE,
                        environment.random("sinks"))
                .sink("archive");
    }

    private static Target target(String prefix, String errorPrefix) {
        return new Target(
                "d",
                "d-1",
                "arn:aws:firehose:eu-1:123456789012:deliverystream/d",
                List.of(RecordStep.keys("{k: .k}")),
                new Route(
                        new Output.Plain(RecordFormat.JSON),
                        "archive",
                        new DeliveryStreamNames(
                                "d",
                                "d-1",
                                1,
                                FirehosePrefix.ofRecords(prefix),
                                FirehosePrefix.ofErrors(errorPrefix, prefix),
                                ZoneOffset.UTC,
                                "",
                                ""),
                        ObjectStore.Traits.NONE,
                        Compression.NONE,
                        TestShard.FRESHNESS,
                        Output.MAX_OBJECT_BYTES,
                        Optional.empty()));
    }

    @Test
    void theValuesOfOneRecordMustBelongInOnePartition() {
        shard.sink = shard.store;
        shard.records.add(TestShard.record(0, 0, json("a") + json("b")));
        shard.records.add(TestShard.record(1, 0, json("c") + json("c")));

        Target json = target(FOLDERS, "bad/");
        Route bytes = json.route().withOutput(new Output.Plain(RecordFormat.BYTES));
        start(new Target(json.name(), json.id(), json.arn(), json.steps(), bytes))
                .abandon();

        assertThat(shard.store.lines("data/a/")).isEmpty();
        assertThat(String.join("", shard.store.lines("data/c/"))).isEqualTo(json("c") + json("c"));
        assertThat(shard.store.lines("bad/"))
                .singleElement()
                .asString()
                .contains("'data/a/2026/' and 'data/b/2026/'", "RecordDeAggregation");
    }

    private static String json(String value) {
        return "{\"k\":\"" + value + "\"}";
    }

    private ShardDelivery start(Target target, String... values) {
        for (String value : values) {
            shard.records.add(TestShard.record(shard.records.size(), 0, json(value)));
        }
        ShardDelivery delivery = shard.hold(environment, target, Steps.NONE, 64 << 20);
        shard.unread().forEach(delivery::take);
        delivery.cutEarly();
        return delivery;
    }

    private void deliver(String prefix, String... values) {
        start(target(prefix, "bad/"), values);
        assertThat(shard.unread()).as("records behind the checkpoint").isEmpty();
    }

    private List<String> lines(String beginning) throws IOException {
        List<String> lines = new ArrayList<>();
        for (String key : shard.sink.list(beginning, "", 1000)) {
            lines.addAll(new String(shard.sink.read(key).orElseThrow().readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList());
        }
        return lines;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"/", "a/", "M\u00fcller", "\u65e5\u672c \ud83d\ude00", "a b", "%2F", "a?b#c", "a\\\\b", ".hidden"
            })
    void anUnusualValueIsAFolder(String value) throws IOException {
        deliver(FOLDERS, value, "later");
        assertThat(lines("data/")).containsExactlyInAnyOrder(json(value), json("later"));
        assertThat(lines("bad/")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a\\ud83d", "\\ude00a", "..", "a/./b", "a\\u0000", "a\\n"})
    void aValueThatCannotBeInANameGoesToTheErrorOutput(String value) throws IOException {
        deliver(FOLDERS, value, "later");
        assertThat(lines("data/")).containsExactly(json("later"));
        assertThat(lines("bad/"))
                .singleElement()
                .asString()
                .contains("is not a valid object name")
                .doesNotContainIgnoringCase("\\ud");
    }

    @Test
    void namesAreUtf8WhateverTheLocaleIs() throws IOException {
        deliver(FOLDERS, "M\u00fcller");
        try (var folders = Files.list(directory.resolve("archive/data"))) {
            assertThat(folders.map(folder -> folder.toUri().getRawPath()))
                    .singleElement()
                    .asString()
                    .endsWith("/M%C3%BCller/");
        }
    }

    @Test
    void longValuesAreInTheFileNameAsLongAsTheyFit() throws IOException {
        deliver("data/!{timestamp:yyyy}/!{partitionKeyFromQuery:k}-", "a".repeat(180), "b".repeat(300), "later");
        assertThat(lines("data/")).containsExactly(json("a".repeat(180)), json("later"));
        assertThat(lines("bad/")).hasSize(1);
    }

    @Test
    void valuesThatLeadToOneFileDoNotOverwriteEachOther() throws IOException {
        deliver(FOLDERS, "a/b", "a//b", "a/b/", "a//b", "A/B");
        assertThat(lines("data/"))
                .containsExactlyInAnyOrder(json("a/b"), json("a//b"), json("a/b/"), json("a//b"), json("A/B"));
        // Some file systems ignore letter case.
        assertThat(shard.sink.list("data/", "", 10).stream().map(String::toLowerCase))
                .doesNotHaveDuplicates();
    }

    @Test
    void aValueThatNamesAnExistingFileGoesToTheErrorOutput() throws IOException {
        ObjectBytes contents = new ObjectBytes();
        contents.write('x');
        shard.sink.write("data/read me.txt", contents, ObjectStore.Traits.NONE);
        deliver(FOLDERS, "read me.txt", "later");
        assertThat(lines("data/later/")).hasSize(1);
        assertThat(lines("bad/")).singleElement().asString().contains("the store rejects");
    }

    @Test
    void aNameThatOnlyTheStoreRefusesGoesToTheErrorOutput() {
        shard.sink = shard.store;
        shard.store.refuses = key -> key.contains("//");
        deliver(FOLDERS, "a//b", "a/b", "a//b");
        assertThat(shard.store.lines("data/")).containsExactly(json("a/b"));
        assertThat(shard.store.lines("bad/")).hasSize(2);
        assertThat(shard.store.objects).hasSize(2);
    }

    @Test
    void aStoreThatIsAwayIsNotBlamedOnTheNames() {
        shard.sink = shard.store;
        shard.store.away = true;
        start(target(FOLDERS, "bad/"), "plain", "a b", "plain");
        environment.runFor(Duration.ofMinutes(1));
        shard.store.away = false;
        environment.runFor(Duration.ofMinutes(3));
        assertThat(shard.store.lines("data/")).containsExactlyInAnyOrderElementsOf(shard.payloads());
        assertThat(shard.store.lines("bad/")).isEmpty();
    }

    @Test
    void prefixesMayBeginWithASlash() throws IOException {
        Target target = target("/" + FOLDERS, "/bad/");
        start(target, "a", "..");
        assertThat(shard.unread()).isEmpty();
        assertThat(directory.resolve("archive/data/a/2026")).isNotEmptyDirectory();
        assertThat(shard.retry(environment, target, Steps.NONE).next("s", "").orElseThrow())
                .returns(1L, ErrorRetry.Outcome::left);
        assertThat(ErrorListing.of(shard.sink, target, new ErrorSource("s", 0), shard.safeguards)
                        .getErrorsList())
                .hasSize(1);
    }

    /** s3proxy keeps objects as files, so it refuses names that S3 takes. */
    @Test
    @Tag("long")
    void noValueStopsADeliveryToAnS3Store() throws IOException {
        Files.createDirectories(directory.resolve("archive"));
        S3Proxy.CREDENTIALS.forEach(System::setProperty);
        try (S3Proxy store = S3Proxy.start(directory);
                Places places = new Places(
                        List.of(Place.parse(store.url())), () -> ReservedFolders.NONE, environment.random("sinks"))) {
            shard.sink = places.sink("archive");
            deliver(FOLDERS, HostilePayloads.TEXTS.toArray(String[]::new));
            assertThat(lines("data/")).contains(json("a"), json("a/b"));
            assertThat(lines("data/").size() + lines("bad/").size()).isEqualTo(HostilePayloads.TEXTS.size());
        } finally {
            S3Proxy.CREDENTIALS.keySet().forEach(System::clearProperty);
        }
    }
}
