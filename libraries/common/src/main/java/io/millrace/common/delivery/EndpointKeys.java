package io.millrace.common.delivery;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.OptionCodec;
import io.millrace.proto.api.v1.Decoding;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.storage.v1.SealedSecret;
import java.net.URI;
import java.util.Optional;
import java.util.function.Supplier;

/** Access keys of HTTP endpoints. They are stored sealed, like the secrets of the cluster's own access keys, and never shown. */
public final class EndpointKeys {

    /** Stands in answers for a key that is there. */
    public static final String HIDDEN = "***";

    private final Supplier<SealingKeys> sealing;
    private final RandomSource random;

    /**
     * Seals keys.
     *
     * @param sealing as set now
     * @param random fit for secrets
     */
    public EndpointKeys(Supplier<SealingKeys> sealing, RandomSource random) {
        this.sealing = sealing;
        this.random = random;
    }

    /**
     * A specification as it is stored.
     *
     * @param id of the delivery; the key opens with that alone
     * @param given with a key to seal, or {@link #HIDDEN} to keep the present one
     * @param present what is stored now
     * @throws MillraceException when the present key would go to another host: who may change a delivery may not read its key
     */
    public DeliverySpec sealed(String id, DeliverySpec given, Optional<DeliverySpec> present) {
        DeliverySpec spec = withSealedAccessKey(id, given, present);
        if (!spec.hasDecoding()) {
            return spec;
        }
        Decoding before = present.orElseGet(DeliverySpec::getDefaultInstance).getDecoding();
        return spec.toBuilder()
                .setDecoding(Decodings.sealed(name(id), spec.getDecoding(), before, sealing.get(), random))
                .build();
    }

    private DeliverySpec withSealedAccessKey(String id, DeliverySpec given, Optional<DeliverySpec> present) {
        if (!given.hasHttp()) {
            return given;
        }
        HttpDestination.Builder http = given.getHttp().toBuilder().clearSealedAccessKey();
        String key = http.getAccessKey();
        if (key.equals(HIDDEN)) {
            HttpDestination before = present.map(DeliverySpec::getHttp).orElseGet(HttpDestination::getDefaultInstance);
            if (!before.getSealedAccessKey().isEmpty() && !place(before).equals(place(given.getHttp()))) {
                throw new MillraceException(
                        ErrorCode.INVALID_ARGUMENT,
                        "The URL points to a different host than before; specify the access key again.");
            }
            http.setSealedAccessKey(before.getSealedAccessKey());
        } else if (!key.isEmpty()) {
            StoredSecret.Sealed secret =
                    sealing.get().replace(name(id), present.flatMap(EndpointKeys::secret), key, random);
            http.setSealedAccessKey(OptionCodec.state(secret).toByteString());
        }
        return given.toBuilder().setHttp(http.clearAccessKey()).build();
    }

    private static String place(HttpDestination http) {
        URI url = URI.create(http.getUrl());
        // An OAuth client sends its secret to the token endpoint.
        return url.getScheme() + "://" + url.getAuthority() + " "
                + http.getIceberg().getOauthUrl();
    }

    /** Returns the specification with its secrets sealed by the current key, or empty if nothing more can be sealed. */
    public Optional<DeliverySpec> sealedAnew(String id, DeliverySpec stored) {
        SealingKeys keys = sealing.get();
        DeliverySpec.Builder next = secret(stored)
                .filter(secret -> !keys.hasSealed(secret))
                .flatMap(secret -> keys.open(name(id), secret))
                .map(key -> withSealedAccessKey(
                        id,
                        stored.toBuilder()
                                .setHttp(stored.getHttp().toBuilder().setAccessKey(key))
                                .build(),
                        Optional.empty()))
                .orElse(stored)
                .toBuilder();
        if (stored.hasDecoding()) {
            next.setDecoding(Decodings.resealed(name(id), stored.getDecoding(), keys, random));
        }
        return Optional.of(next.build()).filter(spec -> !spec.equals(stored));
    }

    /** A specification as users see it. */
    public static DeliverySpec hidden(DeliverySpec stored) {
        DeliverySpec.Builder shown = stored.toBuilder();
        if (SealedUrls.isSealed(stored)) {
            shown.getHttpBuilder().clearSealedUrl();
        }
        if (!stored.getHttp().getSealedAccessKey().isEmpty()) {
            shown.getHttpBuilder().clearSealedAccessKey().setAccessKey(HIDDEN);
        }
        if (stored.hasDecoding()) {
            shown.setDecoding(Decodings.hidden(stored.getDecoding()));
        }
        return shown.build();
    }

    /**
     * Returns the decoding settings of a stored delivery, with their password.
     *
     * @throws IllegalArgumentException if none of the sealing keys opens it
     */
    public static Decoding openDecoding(Delivery delivery, SealingKeys keys) {
        return Decodings.opened(name(delivery.getId()), delivery.getSpec().getDecoding(), keys);
    }

    /**
     * The key of a delivery as it is stored; empty when it has none.
     *
     * @throws IllegalArgumentException when none of the sealing keys opens it
     */
    public static String open(Delivery delivery, SealingKeys keys) {
        return secret(delivery.getSpec())
                .map(
                        secret -> keys.open(name(delivery.getId()), secret)
                                .orElseThrow(
                                        () -> new IllegalArgumentException(
                                                "the endpoint's access key was sealed with a key that this server does not have; add"
                                                        + " that key to security.sealing-keys, or set the delivery's access key again")))
                .orElse("");
    }

    private static Optional<StoredSecret> secret(DeliverySpec stored) {
        if (stored.getHttp().getSealedAccessKey().isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(OptionCodec.sealedSecret(
                    SealedSecret.parseFrom(stored.getHttp().getSealedAccessKey())));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("not the sealed access key of an endpoint", e);
        }
    }

    /** No access key of the cluster has such an id. */
    private static String name(String id) {
        return Deliveries.KIND + "/" + id;
    }
}
