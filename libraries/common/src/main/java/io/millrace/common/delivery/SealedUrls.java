package io.millrace.common.delivery;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.env.RandomSource;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.OptionCodec;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.storage.v1.SealedSecret;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Seals what {@link EndpointUrls} hides of a delivery: the path and query of its URL, and the values of its attributes. Thread-safe. */
public final class SealedUrls {
    /** Explains a specification that is {@linkplain #isSealed still sealed} after it was opened. */
    public static final String UNKNOWN_KEY =
            "the delivery's URL and attributes were sealed with a key that this server does"
                    + " not have; add that key to security.sealing-keys, or specify them again";

    private final Supplier<SealingKeys> sealing;
    private final RandomSource random;

    /** @param random must be fit for secrets */
    public SealedUrls(Supplier<SealingKeys> sealing, RandomSource random) {
        this.sealing = sealing;
        this.random = random;
    }

    /**
     * Returns a specification as it is stored.
     *
     * @param stored the current one, whose sealed form is kept if possible, so that an update without changes restarts nothing
     */
    public DeliverySpec sealed(String id, DeliverySpec given, DeliverySpec stored, ClusterInfo cluster) {
        if (!isClear(given) || !cluster.allows(FeatureLevels.SEALED_DELIVERIES)) {
            return given;
        }
        // The value of an attribute is one line.
        String text = given.getHttp().getAttributesList().stream()
                        .map(attribute -> attribute.getValue() + "\n")
                        .collect(Collectors.joining())
                + given.getHttp().getUrl();
        StoredSecret.Sealed secret = sealing.get().replace(owner(id), secret(stored), text, random);
        DeliverySpec.Builder spec = EndpointUrls.hidden(given).toBuilder();
        spec.getHttpBuilder().setSealedUrl(OptionCodec.state(secret).toByteString());
        return spec.build();
    }

    /** Returns a stored specification sealed with the current key, as far as that is possible. */
    public DeliverySpec resealed(String id, DeliverySpec stored, ClusterInfo cluster) {
        return sealed(id, opened(id, stored), stored, cluster);
    }

    /** Returns a stored specification with its whole URL and attributes, or unchanged if none of the keys opens them. */
    public DeliverySpec opened(String id, DeliverySpec stored) {
        Optional<String> text = secret(stored).flatMap(secret -> sealing.get().open(owner(id), secret));
        if (text.isEmpty()) {
            return stored;
        }
        HttpDestination.Builder http = stored.getHttp().toBuilder().clearSealedUrl();
        int attributes = http.getAttributesCount();
        String[] lines = text.get().split("\n", attributes + 1);
        for (int i = 0; i < attributes; i++) {
            http.getAttributesBuilder(i).setValue(lines[i]);
        }
        return stored.toBuilder().setHttp(http.setUrl(lines[attributes])).build();
    }

    public Delivery opened(Delivery stored) {
        return stored.toBuilder()
                .setSpec(opened(stored.getId(), stored.getSpec()))
                .build();
    }

    public static boolean isSealed(DeliverySpec spec) {
        return !spec.getHttp().getSealedUrl().isEmpty();
    }

    /** Returns whether a specification contains something in clear that would be sealed. */
    public static boolean isClear(DeliverySpec spec) {
        return !isSealed(spec) && !EndpointUrls.hidden(spec).equals(spec);
    }

    private static Optional<StoredSecret.Sealed> secret(DeliverySpec stored) {
        try {
            return isSealed(stored)
                    ? Optional.of(OptionCodec.sealedSecret(
                            SealedSecret.parseFrom(stored.getHttp().getSealedUrl())))
                    : Optional.empty();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the sealed URL of a delivery is unreadable", e);
        }
    }

    private static String owner(String id) {
        return Deliveries.KIND + "/" + id + "/url";
    }
}
