package io.millrace.kafkaclients.deny;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.millrace.cli.Commands;
import io.millrace.client.ReceiveOptions;
import io.millrace.common.metadata.CopyOrigins.Kind;
import io.millrace.common.queue.Queues;
import io.millrace.mirror.cluster.MirrorRun;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.api.v1.DeliveryErrorServiceGrpc;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.ListErrorsRequest;
import io.millrace.proto.api.v1.RetryErrorsRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Lists every place to which Millrace copies a record. For each, a user who is denied the origin gets nothing through any protocol, and
 * an erasure leaves neither the record's key nor its data in any file. The clusters have default settings apart from their places.
 */
class EveryCopyIT {
    /** The classes that write objects or import blocks, but copy no record of a Millrace stream by themselves. */
    private static final List<String> OTHER_WRITERS = List.of(
            "Catalog",
            "DeliveryEngine",
            "FunctionEngine",
            "GuardedStore",
            "Notes",
            "OldVersions",
            "OutputStore",
            "PartitionNames",
            "PlaceProbe",
            "RetryLease",
            "StreamLabels",
            "TierOwnership");

    private static final String OTHER = "a record of another key";

    @TempDir
    static Path directory;

    private static TestHandlers handlers;
    private static Copies here;
    private static Copies there;

    /** @see #make */
    private enum Place {
        FAILURE_STREAM(Kind.FUNCTION_FAILURES, FailureDestination.DestinationCase.STREAM_NAME),
        FAILURE_QUEUE(FailureDestination.DestinationCase.QUEUE_NAME),
        FAILURE_BUCKET(FailureDestination.DestinationCase.BUCKET, "FailureWriter"),
        GROUP_DEAD_LETTERS(Kind.GROUP_DEAD_LETTERS),
        SHARE_DEAD_LETTERS(Kind.SHARE_DEAD_LETTERS),
        QUEUE_DEAD_LETTERS(Kind.QUEUE_DEAD_LETTERS),
        QUEUE_REDRIVE(Kind.QUEUE_REDRIVE),
        /** With its receipts. {@code OutputErasureIT} has staged files and the error outputs of other destinations. */
        ERROR_OUTPUT("FailedLoads", "PendingErrors", "RangeRetry", "RangeStager"),
        /** It belongs to the user, so the erasure only names it. */
        DESTINATION("RangeLoader", "RangeWriter", "TableFiles"),
        TIER("Bucket"),
        /** Its files do not change, but no restore brings the record back. */
        BACKUP("BackupPlace", "TierBackup"),
        RESTORED_STREAM(Kind.RESTORE, "Imports"),
        DIVERGED_STREAM(Kind.DIVERGED),
        MIRROR(Kind.MIRROR, "Site");

        /** Kinds of origins and failure destinations, and the names of classes that write there. */
        @SuppressWarnings("ImmutableEnumChecker") // It is an immutable list of constants.
        private final List<Object> covers;

        Place(Object... covers) {
            this.covers = List.of(covers);
        }
    }

    @BeforeAll
    static void start() throws IOException {
        handlers = new TestHandlers();
        here = new Copies(
                TestCluster.builder(directory.resolve("here"))
                        .secured()
                        .unlimited()
                        .setting("retention.deleted-streams", "1h")
                        .setting("retention.interval", "1s")
                        .setting(
                                "tier.place",
                                Files.createDirectories(directory.resolve("tier"))
                                        .toString())
                        .start(),
                handlers,
                directory.resolve("here"));
        there = new Copies(
                TestCluster.builder(directory.resolve("there"))
                        .secured()
                        .unlimited()
                        .start(),
                handlers,
                directory.resolve("there"));
    }

    @AfterAll
    static void stop() {
        there.cluster().close();
        here.cluster().close();
        handlers.close();
    }

    @Test
    void everyKindOfCopyAndEveryWriterHasItsPlace() {
        Stream<String> writers = new ClassFileImporter()
                        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                        .importPackages(
                                Stream.of("node", "controller", "server", "delivery", "functions", "mirror", "backup")
                                        .map(name -> "io.millrace." + name)
                                        .toList())
                        .stream()
                        .filter(type ->
                                type.getCodeUnitAccessesFromSelf().stream().anyMatch(EveryCopyIT::writes))
                        .map(type -> type.getName().replaceAll(".*\\.|\\$.*", ""));
        List<Object> known = Stream.of(
                        Stream.of(Kind.values()),
                        Stream.of(FailureDestination.DestinationCase.values()).filter(it -> it.getNumber() > 0),
                        writers)
                .<Object>flatMap(some -> some)
                .distinct()
                .toList();

        assertThat(Stream.concat(Stream.of(Place.values()).flatMap(it -> it.covers.stream()), OTHER_WRITERS.stream()))
                .as("Add a place for a new kind of copy, and make Denies and erasures reach it.")
                .containsExactlyInAnyOrderElementsOf(known);
    }

    private static boolean writes(JavaCodeUnitAccess<?> call) {
        return call.getName().equals("getImportBlocksMethod")
                || (call.getTargetOwner().isAssignableTo(ObjectStore.class)
                        && List.of("write", "copy").contains(call.getName()));
    }

    @ParameterizedTest
    @EnumSource
    void aDenyAndAnErasureReach(Place place) throws IOException {
        String name = place.name().toLowerCase(Locale.ROOT).replace('_', '-');
        String source = "of-" + name;
        String marker = "ERASE-" + place + "-MARKER";
        here.source(source, source, place == Place.DIVERGED_STREAM ? OTHER : marker);
        here.cluster().streams().put(source, "other", OTHER);
        Copies holder = place == Place.MIRROR ? there : here;
        try (EveryProtocol denied = new EveryProtocol(here.cluster(), Deny.BY_NAME.user(here.cluster(), name, source));
                ExecutorService mirrors = Executors.newSingleThreadExecutor()) {
            Optional<String> copy = make(place, source, name, marker);

            if (place == Place.MIRROR) {
                try (EveryProtocol namesake =
                        new EveryProtocol(there.cluster(), Deny.NONE.user(there.cluster(), name, ""))) {
                    namesake.assertDenied(source, source);
                }
                var unused =
                        mirrors.submit(new MirrorRun(there.mirror(here.cluster().client(), source))::follow);
            } else if (copy.isEmpty() || place == Place.DIVERGED_STREAM) {
                // The name of a diverged stream begins with that of its origin.
                denied.assertDenied(copy.orElse(source));
            } else {
                denied.assertDenied(copy.get(), source);
            }
            boolean hadOther = copy.isPresent() && has(holder, copy.get(), OTHER);
            copy.ifPresent(stream -> assertThat(has(holder, stream, marker)).isTrue());

            String result;
            try {
                result = here.millrace("stream", "erase", source, "--key", marker);
                assertThat(here.millrace("stream", "erase", source, "--key", marker))
                        .startsWith("0:");
            } finally {
                mirrors.shutdownNow();
            }

            assertThat(result).startsWith("0:");
            assertThat(filesWith(directory, marker)).allMatch(file -> mayKeep(place, file));
            copy.ifPresent(stream -> assertThat(List.of(has(holder, stream, marker), has(holder, stream, OTHER)))
                    .containsExactly(false, hadOther));
            if (place == Place.DESTINATION) {
                assertThat(result).contains("delivery destination: a bucket");
            } else if (place == Place.FAILURE_STREAM) {
                assertThat(result).contains("the deleted function failure-stream");
            } else if (place == Place.BACKUP) {
                there.restore(backups().toString(), source, name);
                assertThat(there.cluster().streams().texts(name)).containsExactly(OTHER);
                assertThat(filesWith(directory.resolve("there"), marker)).isEmpty();
            }
        }
    }

    @Test
    void aDenyOfErasingACopyKeepsTheErasureOfItsOriginFromStarting() throws IOException {
        here.source("contracts", "contracts", "ann");
        here.restore(here.backUp("backups"), "contracts", "evidence");
        var key = Deny.BY_NAME.user(here.cluster(), "clerk", "evidence");

        assertThat(Commands.millrace(
                        here.cluster(),
                        "stream",
                        "erase",
                        "contracts",
                        "--key",
                        "ann",
                        "--access-key",
                        key.key().id() + ":" + key.secret()))
                .doesNotStartWith("0:")
                .contains("stream/evidence");

        assertThat(here.cluster().streams().texts("evidence")).containsExactly("ann");
    }

    /** Gets the source's records into a place, and returns the stream that has them there, if it is one. */
    private static Optional<String> make(Place place, String source, String name, String marker) throws IOException {
        String queue = Queues.OWN_STREAM_PREFIX + name;
        return Optional.of(
                        switch (place) {
                            case FAILURE_STREAM -> {
                                here.failureStream(source, name);
                                yield name;
                            }
                            case FAILURE_QUEUE -> {
                                here.failureQueue(source, name);
                                yield queue;
                            }
                            case FAILURE_BUCKET -> {
                                String url = handlers.serve(name, (event, attempt) -> TestHandlers.Reply.ERROR);
                                run(
                                        "function create %s --stream %s --from trim-horizon --max-retries 0 --on-failure bucket:%1$s --url %s"
                                                .formatted(name, source, url));
                                yield awaitFile(here.cluster().delivered(), marker);
                            }
                            case GROUP_DEAD_LETTERS -> {
                                here.groupDeadLetters(source, name);
                                yield name;
                            }
                            case SHARE_DEAD_LETTERS -> {
                                here.shareDeadLetters(source, name);
                                yield name;
                            }
                            case QUEUE_DEAD_LETTERS -> {
                                here.failureQueue(source, name + "-1");
                                here.queueDeadLetters(name + "-1", name);
                                yield queue;
                            }
                            case QUEUE_REDRIVE -> {
                                here.failureQueue(source, name + "-1");
                                here.queueDeadLetters(name + "-1", name + "-2");
                                here.redrive(name + "-2", name);
                                yield queue;
                            }
                            case ERROR_OUTPUT -> {
                                deliver(name, source, "json", marker);
                                failAgain(name, source);
                                yield "";
                            }
                            case DESTINATION -> deliver(name, source, "text", marker);
                            case TIER -> {
                                run("topic configure " + source + " --config local.retention.ms=1000");
                                yield awaitFile(directory.resolve("tier"), marker);
                            }
                            case BACKUP -> awaitFile(Path.of(here.backUp("backups")), marker);
                            case RESTORED_STREAM -> {
                                here.restore(here.backUp("backups"), source, name);
                                yield name;
                            }
                            case DIVERGED_STREAM -> here.diverged(source, there, marker);
                            case MIRROR -> {
                                assertThat(new MirrorRun(there.mirror(
                                                        here.cluster().client(), source))
                                                .catchUp()
                                                .problems())
                                        .isEmpty();
                                yield source;
                            }
                        })
                .filter(stream -> !stream.isEmpty());
    }

    private static String deliver(String name, String source, String format, String marker) {
        run("delivery create %s --stream %s --bucket %1$s --from trim-horizon --freshness 1s --format %s"
                .formatted(name, source, format));
        return awaitFile(here.cluster().delivered(), marker);
    }

    /** A retry that fails leaves a receipt with the record. The denied user may neither list nor retry it. */
    private static void failAgain(String delivery, String source) {
        RetryErrorsRequest retry =
                RetryErrorsRequest.newBuilder().setName(delivery).build();
        here.call(DeliveryErrorServiceGrpc.getRetryErrorsMethod(), retry);
        try (Intruder denied = new Intruder(here.cluster(), Deny.BY_TAG.user(here.cluster(), "retrier", source))) {
            assertThat(denied.attempt(
                            DeliveryErrorServiceGrpc.getListErrorsMethod(),
                            ListErrorsRequest.newBuilder().setName(delivery).build()))
                    .isEmpty();
            assertThat(denied.attempt(DeliveryErrorServiceGrpc.getRetryErrorsMethod(), retry))
                    .isEmpty();
        }
    }

    private static void run(String command) {
        assertThat(here.millrace(command.split(" ", -1))).startsWith("0:");
    }

    private static String awaitFile(Path folder, String marker) {
        Await.until(folder + " has the record", () -> !filesWith(folder, marker).isEmpty());
        return "";
    }

    private static Path backups() {
        return here.directory().resolve("backups");
    }

    private static boolean mayKeep(Place place, Path file) {
        return switch (place) {
            case DESTINATION -> file.startsWith(here.cluster().delivered());
            case BACKUP, RESTORED_STREAM -> file.startsWith(backups());
            default -> false;
        };
    }

    private static boolean has(Copies site, String stream, String text) {
        Stream<byte[]> contents = stream.startsWith(Queues.OWN_STREAM_PREFIX)
                ? site
                        .cluster()
                        .client()
                        .queues()
                        .peek(stream.substring(Queues.OWN_STREAM_PREFIX.length()), ReceiveOptions.upTo(10))
                        .stream()
                        .map(message -> message.body())
                : site.cluster().streams().read(stream).stream().map(record -> record.data());
        return contents.map(bytes -> new String(bytes, UTF_8))
                .anyMatch(data -> forms(text).anyMatch(data::contains));
    }

    private static List<Path> filesWith(Path folder, String text) {
        return forms(text)
                .flatMap(form -> FileSearch.filesWith(folder, form).stream())
                .distinct()
                .toList();
    }

    /** Returns a text, and what Base64 makes of it at each of the three alignments. */
    private static Stream<String> forms(String text) {
        byte[] bytes = text.getBytes(UTF_8);
        return Stream.concat(
                Stream.of(text),
                IntStream.range(0, 3)
                        .mapToObj(from -> Base64.getEncoder()
                                .encodeToString(
                                        Arrays.copyOfRange(bytes, from, from + (bytes.length - from) / 3 * 3))));
    }
}
