package io.millrace.delivery.retry;

import io.millrace.delivery.destination.Output;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.shard.DeliveryParts;
import io.millrace.delivery.shard.LoadPlan;
import io.millrace.delivery.shard.RetriedRange;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.workers.http.EndpointException;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.UUID;

/**
 * The load of records from the error output.
 *
 * <p>A function may give other results each time, so processing the records again after a lost response would load them under a second
 * ID. Before the load, one object therefore records the attempt: its ID, its compression, and the error lines of the records that it
 * leaves out. Later attempts repeat that load instead of processing the records. Calls block.
 */
final class RetriedLoad implements Redelivery {
    private final DeliveryParts parts;
    private final Output.Staged output;
    private final ObjectStore store;
    private final ErrorObject object;

    RetriedLoad(DeliveryParts parts, Output.Staged output, ErrorObject object) {
        this.parts = parts;
        this.output = output;
        store = parts.store();
        this.object = object;
    }

    @Override
    public Optional<ObjectBytes> deliver() {
        return Optional.of(object.deliver(range -> {
            String key = output.manifests() + range.origin() + ".retry";
            return resume(key)
                    .orElseGet(() ->
                            range.process(result -> result.store().ifPresent(plan -> begin(key, plan, result))));
        }));
    }

    /** Records the attempt, and loads its stored objects. */
    private void begin(String key, LoadPlan plan, RetriedRange.Result result) {
        ObjectBytes attempt = new ObjectBytes();
        try (DataOutputStream out = new DataOutputStream(attempt)) {
            out.writeUTF(plan.id().toString());
            out.writeUTF(result.compression().name());
            result.left().open().transferTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        store.write(key, attempt, parts.target().route().traits());
        load(key, plan, result.compression());
    }

    /** Completes an earlier attempt if there is one, and returns the error lines of the records that it left out. */
    private Optional<ObjectBytes> resume(String key) {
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
        load(key, plan, compression);
        return Optional.of(left);
    }

    private void load(String key, LoadPlan plan, Compression compression) {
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
