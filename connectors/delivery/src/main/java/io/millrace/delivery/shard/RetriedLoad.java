package io.millrace.delivery.shard;

import io.millrace.delivery.destination.Output;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.workers.http.EndpointException;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * The load of records from the error output.
 *
 * <p>A function may give other results each time, so processing the records again after a lost response would load them under a second
 * ID. Before the load, one object therefore records the attempt: its ID, its compression, and the error lines of the records that it
 * leaves out. Later attempts repeat that load instead of processing the records. Calls block.
 */
final class RetriedLoad {
    private final ShardDelivery.Parts parts;
    private final Output.Staged output;
    private final ObjectStore store;
    private final String key;

    private RetriedLoad(ShardDelivery.Parts parts, Output.Staged output, String origin) {
        this.parts = parts;
        this.output = output;
        store = parts.sinks().apply(parts.target().route().bucket());
        key = output.manifests() + origin + ".retry";
    }

    /**
     * Returns empty if the delivery has no warehouse.
     *
     * @param origin identifies the records
     */
    static Optional<RetriedLoad> of(ShardDelivery.Parts parts, String origin) {
        return parts.target().output() instanceof Output.Staged staged
                ? Optional.of(new RetriedLoad(parts, staged, origin))
                : Optional.empty();
    }

    /** Records the attempt, and loads a staged range. */
    void begin(Range range, ObjectBytes left) {
        if (!range.awaitsLoad()) {
            return;
        }
        LoadPlan plan = Objects.requireNonNull(range.plan().load());
        ObjectBytes attempt = new ObjectBytes();
        try (DataOutputStream out = new DataOutputStream(attempt)) {
            out.writeUTF(plan.id().toString());
            out.writeUTF(range.plan().compression().name());
            left.open().transferTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        store.write(key, attempt, parts.target().route().traits());
        load(plan, range.plan().compression());
    }

    /** Completes an earlier attempt if there is one, and returns the error lines of the records that it left out. */
    Optional<ObjectBytes> resume() {
        if (!store.exists(key)) {
            return Optional.empty();
        }
        ObjectBytes attempt = new ObjectBytes();
        store.readTo(key, attempt);
        LoadPlan plan;
        Compression compression;
        ObjectBytes left = new ObjectBytes();
        try (DataInputStream in = new DataInputStream(attempt.open())) {
            plan = new LoadPlan(UUID.fromString(in.readUTF()), output.manifests());
            compression = Compression.valueOf(in.readUTF());
            in.transferTo(left);
        } catch (IOException | IllegalArgumentException e) {
            throw new ObjectStoreException(
                    "The object " + key
                            + " is damaged. Delete it to retry its records, which may then be loaded twice.",
                    e);
        }
        load(plan, compression);
        return Optional.of(left);
    }

    private void load(LoadPlan plan, Compression compression) {
        try {
            output.warehouse()
                    .load(parts.endpoints(), plan.id(), parts.target().route().bucket(), plan.manifest(), compression);
        } catch (EndpointException e) {
            if (!e.kind().canChange()) {
                store.delete(key); // Nothing was loaded, and a corrected function must get the records again.
            }
            throw e;
        }
    }
}
