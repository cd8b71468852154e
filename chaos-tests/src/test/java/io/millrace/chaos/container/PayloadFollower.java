package io.millrace.chaos.container;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.chaos.history.Item;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.StartPosition;
import io.millrace.common.error.MillraceException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Follows a stream through a queue or a delivery, which give payloads without sequence numbers. */
final class PayloadFollower extends StreamFollower {

    private static final long PAUSE_MILLIS = 50;

    private final Supplier<List<byte[]>> next;
    private final Recorder recorder;

    private PayloadFollower(String name, Recorder recorder, Supplier<List<byte[]>> next) {
        super(name, ConcurrentHashMap.newKeySet());
        this.recorder = recorder;
        this.next = next;
    }

    /** Creates a queue over the stream. Messages are deleted only after they have been recorded. */
    static PayloadFollower ofQueue(MillraceClient client, String stream, Recorder recorder) {
        String queue = stream + "-queue";
        client.queues().createOverStream(queue, stream, StartPosition.trimHorizon(), QueueSettings.defaults());
        List<QueueMessage> held = new ArrayList<>();
        return new PayloadFollower("queue", recorder, () -> {
            List<String> receipts =
                    held.stream().map(QueueMessage::receiptHandle).toList();
            held.clear();
            if (!receipts.isEmpty()) {
                client.queues().delete(queue, receipts);
            }
            held.addAll(client.queues().receive(queue, ReceiveOptions.upTo(100)));
            return held.stream().map(QueueMessage::body).toList();
        });
    }

    /** Creates a delivery to a bucket in the given directory. */
    static PayloadFollower ofDelivery(MillraceClient client, String stream, Path place, Recorder recorder) {
        Path bucket = place.resolve(stream);
        try {
            Files.setPosixFilePermissions(
                    Files.createDirectories(bucket), PosixFilePermissions.fromString("rwxrwxrwx"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        client.deliveries()
                .create(new NewDelivery(
                        stream,
                        stream,
                        StartPosition.trimHorizon(),
                        DeliveryFormat.TEXT,
                        new ObjectDestination(stream, "", "errors/", ObjectCompression.NONE, Duration.ofSeconds(1)),
                        Map.of()));
        Set<Path> known = new HashSet<>();
        return new PayloadFollower("delivery", recorder, () -> linesOfNextObject(bucket, known));
    }

    private static List<byte[]> linesOfNextObject(Path bucket, Set<Path> known) {
        try (Stream<Path> files = Files.walk(bucket)) {
            Optional<Path> object = files.filter(file -> !known.contains(file)
                            && !file.getFileName().toString().startsWith("."))
                    .filter(Files::isRegularFile)
                    .findFirst();
            List<String> lines = object.isPresent() ? Files.readAllLines(object.get()) : List.of();
            object.ifPresent(known::add);
            return lines.stream().map(line -> line.getBytes(UTF_8)).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    void run() {
        // The checker must know of a reader that never gets anything.
        recorder.received(name(), recorder.now(), List.of());
        while (threads().goOnAfter(PAUSE_MILLIS)) {
            long from = recorder.now();
            try {
                List<Item> items = next.get().stream()
                        .map(data -> new Item("", "", Payloads.value(data)))
                        .toList();
                if (!items.isEmpty()) {
                    recorder.received(name(), from, items);
                    saw(items);
                }
            } catch (MillraceException | UncheckedIOException e) {
                recorder.failedRead(name(), from, "", e.toString());
            }
        }
    }
}
