package io.millrace.controller.origin;

import com.google.common.hash.Hashing;
import com.google.protobuf.CodedOutputStream;
import io.millrace.access.ArnScope;
import io.millrace.access.KeptDenies;
import io.millrace.common.metadata.AccessRules;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.api.v1.StreamOrigins;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Tells mirrors which Denies their copies need. They ask for the digest of every stream twice a second, so it is remembered. Thread-safe. */
public final class MirroredOrigins {

    private record Digest(List<StreamOrigin> detached, String text) {}

    private final ArnScope scope;
    private final Map<Long, Digest> digests = new HashMap<>();
    private KeptDenies denies = new KeptDenies(AccessRules.NONE);

    public MirroredOrigins(ArnScope scope) {
        this.scope = scope;
    }

    /** Returns the digest of {@link #of}. */
    public synchronized String digest(MetadataImage image, StreamInfo stream) {
        follow(image);
        List<StreamOrigin> detached = CopyOrigins.detached(image, CopyOrigins.Kind.MIRROR, stream);
        Digest known = digests.get(stream.uid());
        if (known == null || !known.detached().equals(detached)) {
            known = new Digest(detached, of(image, stream).getDigest());
            digests.put(stream.uid(), known);
        }
        return known.text();
    }

    /** Returns the origins of a mirror of a stream. They and their digest are empty if it has neither Denies nor origins. */
    public synchronized StreamOrigins of(MetadataImage image, StreamInfo stream) {
        follow(image);
        List<StreamOrigin> origins = denies.addTo(
                CopyOrigins.detached(image, CopyOrigins.Kind.MIRROR, stream),
                image.cluster().clusterId(),
                scope);
        StreamOrigins.Builder result = StreamOrigins.newBuilder();
        if (origins.size() == 1 && !KeptDenies.hasDenies(origins.getFirst().getKept())) {
            return result.setDigest("").build();
        }
        origins.forEach(origin -> result.addOrigins(origin.toBuilder().setMirrored(true)));
        return result.setDigest(hash(result.build())).build();
    }

    private void follow(MetadataImage image) {
        if (!denies.areOf(image)) {
            denies = new KeptDenies(image.access());
            digests.clear();
        } else if (digests.size() > 2 * image.streams().size()) {
            digests.keySet().retainAll(image.streamNames().keySet());
        }
    }

    private static String hash(StreamOrigins origins) {
        byte[] bytes = new byte[origins.getSerializedSize()];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.useDeterministicSerialization();
        try {
            origins.writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Hashing.sha256().hashBytes(bytes).toString();
    }
}
