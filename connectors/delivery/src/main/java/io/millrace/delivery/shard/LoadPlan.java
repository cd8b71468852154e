package io.millrace.delivery.shard;

import io.millrace.common.hash.MessageDigests;
import io.millrace.delivery.destination.Output;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * How the object of a range is named for a warehouse. It stands in stored plans: members are only ever added.
 *
 * <p>After a restore, a range may begin with the same record as one of the lost cluster, but end with another. The ID, which is also in
 * the object's name, therefore depends on both, so that rows may repeat but are never skipped. It is stored because the last record may
 * be gone when the range is read again.
 *
 * @param id by which the warehouse recognizes a load that is repeated
 * @param manifests the folder of the manifest
 */
public record LoadPlan(UUID id, String manifests) {
    static final String MANIFEST = ".manifest";

    /** Returns the plan for the records that a text identifies. */
    static LoadPlan of(String identity, Output.Staged output) {
        ByteBuffer hash = ByteBuffer.wrap(MessageDigests.sha256().digest(identity.getBytes(StandardCharsets.UTF_8)));
        return new LoadPlan(new UUID(hash.getLong(), hash.getLong()), output.manifests());
    }

    /** Returns a name in Firehose's notation with this ID in place of its own, which depends only on the first record. */
    String key(String planned) {
        return planned.replaceFirst("(?s)(.*)\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}", "$1" + id);
    }

    /** Returns the name of the manifest. */
    public String manifest() {
        return manifests + id + MANIFEST;
    }
}
