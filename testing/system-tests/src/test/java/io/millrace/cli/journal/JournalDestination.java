package io.millrace.cli.journal;

import io.millrace.common.delivery.EndpointChecks;
import io.millrace.delivery.destination.Destination;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.Routes;
import io.millrace.delivery.format.DocumentLines;
import io.millrace.delivery.format.Failure;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.Receipt;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.format.UndeliveredLine;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.workers.http.EndpointCaller;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Base64;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * A destination that the product does not know. It appends JSON records to a file, each after the access key, and
 * rejects those that contain "reject".
 */
public final class JournalDestination implements Destination {

    /** Stands in for the field that a real destination adds to HttpDestination. Its value is the path of the file. */
    static final int FIELD = 1000;

    @Override
    public String description() {
        return "a journal";
    }

    @Override
    public boolean handles(DeliverySpec spec) {
        return spec.getHttp().getUnknownFields().hasField(FIELD);
    }

    private static Path file(DeliverySpec spec) {
        return Path.of(spec.getHttp()
                .getUnknownFields()
                .getField(FIELD)
                .getLengthDelimitedList()
                .get(0)
                .toStringUtf8());
    }

    @Override
    public DeliverySpec checked(String name, DeliverySpec spec) {
        EndpointChecks.requireFormat(spec, io.millrace.proto.api.v1.RecordFormat.FORMAT_JSON, description());
        return spec.toBuilder()
                .setHttp(EndpointChecks.checked(name, spec.getHttp(), 8))
                .build();
    }

    @Override
    public Route route(Delivery delivery, String arn, String accessKey) {
        return Routes.remote(delivery, new Journal(file(delivery.getSpec()), accessKey), "journal-failed");
    }

    private static final class Journal implements Recipient {

        private final Path file;
        private final String accessKey;

        Journal(Path file, String accessKey) {
            this.file = file;
            this.accessKey = accessKey;
        }

        @Override
        public RecordFormat format() {
            return RecordFormat.DOCUMENT;
        }

        @Override
        public long maxBytes() {
            return 8 << 20;
        }

        @Override
        public boolean isAllOrNothing() {
            return false;
        }

        @Override
        public void check(EndpointCaller caller) {
            if (!Files.isWritable(file)) {
                throw new IllegalArgumentException("there is no journal " + file + "; create it");
            }
        }

        private static boolean isRejected(DocumentLines.Line line) {
            return line.json().contains("reject");
        }

        @Override
        public ObjectBytes encode(Batch batch, long nowMillis) {
            ObjectBytes body = new ObjectBytes();
            DocumentLines.each(batch.lines(), line -> {
                if (!isRejected(line)) {
                    body.write((accessKey + " " + line.json() + "\n").getBytes(DocumentLines.BYTES));
                }
            });
            return body;
        }

        @Override
        public Receipt send(EndpointCalls calls, Batch batch, ObjectBytes body, LongSupplier clock) {
            try (InputStream in = body.open()) {
                Files.write(file, in.readAllBytes(), StandardOpenOption.APPEND);
            } catch (IOException e) {
                throw new EndpointException(EndpointException.Kind.NO_ANSWER, e.toString());
            }
            Failure failure =
                    new Failure(batch.attempt(), "Journal.Rejected", "the journal rejects it", clock.getAsLong());
            ObjectBytes rejected = errorLines(batch, Journal::isRejected, failure);
            return new Receipt(new ObjectBytes(), rejected, rejected.lines(), "");
        }

        @Override
        public ObjectBytes undelivered(Batch batch, Failure failure) {
            return errorLines(batch, line -> true, failure);
        }

        private static ObjectBytes errorLines(Batch batch, Predicate<DocumentLines.Line> which, Failure failure) {
            ObjectBytes lines = new ObjectBytes();
            DocumentLines.each(batch.lines(), line -> {
                if (which.test(line)) {
                    String data = Base64.getEncoder().encodeToString(line.json().getBytes(DocumentLines.BYTES));
                    UndeliveredLine.write(lines, failure, line.arrivalMillis(), data, Map.of());
                }
            });
            return lines;
        }
    }
}
