package io.millrace.common.function;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.delivery.Decodings;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.delivery.EndpointUrls;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.OptionCodec;
import io.millrace.proto.api.v1.Decoding;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.storage.v1.SealedSecret;
import java.net.URI;
import java.util.Optional;
import java.util.function.Supplier;

/** Seals the Authorization header of a function and the path of its URL for storage, and hides them in responses. */
public final class FunctionSecrets {

    private final Supplier<SealingKeys> sealing;
    private final RandomSource random;

    /**
     * Creates a sealer.
     *
     * @param sealing the keys that are currently configured
     * @param random must be fit for secrets
     */
    public FunctionSecrets(Supplier<SealingKeys> sealing, RandomSource random) {
        this.sealing = sealing;
        this.random = random;
    }

    /**
     * Returns settings as they are stored.
     *
     * @param id the function's ID, to which the sealed value is bound
     * @param stored the current settings, whose authorization is kept if the given one is {@code ***}
     * @throws MillraceException if the stored authorization would be sent to another host
     */
    public FunctionSpec sealed(String id, FunctionSpec given, FunctionSpec stored, ClusterInfo cluster) {
        FunctionSpec.Builder spec = given.toBuilder()
                .clearSealedAuthorization()
                .clearAuthorization()
                .clearSealedUrl();
        if (given.hasDecoding()) {
            spec.setDecoding(
                    Decodings.sealed(owner(id), given.getDecoding(), stored.getDecoding(), sealing.get(), random));
        }
        if (hasClearUrl(given) && cluster.allows(FeatureLevels.SEALED_FUNCTIONS)) {
            spec.setUrl(EndpointUrls.hidden(given.getUrl()))
                    .setSealedUrl(replace(urlOwner(id), stored.getSealedUrl(), given.getUrl()));
        }
        if (given.getAuthorization().equals(EndpointKeys.HIDDEN)) {
            FunctionSpec before = withUrl(id, stored).orElse(stored);
            if (!stored.getSealedAuthorization().isEmpty() && !recipient(before).equals(recipient(given))) {
                throw new MillraceException(
                        ErrorCode.INVALID_ARGUMENT,
                        "The handler is on a different host than before; specify the authorization again.");
            }
            spec.setSealedAuthorization(stored.getSealedAuthorization());
        } else if (!given.getAuthorization().isEmpty()) {
            spec.setSealedAuthorization(replace(owner(id), stored.getSealedAuthorization(), given.getAuthorization()));
        }
        return spec.build();
    }

    private static String recipient(FunctionSpec spec) {
        URI url = URI.create(spec.getUrl());
        return spec.getHandler() + " " + url.getScheme() + "://" + url.getAuthority();
    }

    /** Returns the settings with all secrets sealed by the current key, or empty if nothing more can be sealed. */
    public Optional<FunctionSpec> resealed(String id, FunctionSpec stored, ClusterInfo cluster) {
        FunctionSpec.Builder spec = stored.toBuilder()
                .setSealedAuthorization(resealed(owner(id), stored.getSealedAuthorization()))
                .setSealedUrl(resealed(urlOwner(id), stored.getSealedUrl()));
        if (stored.hasDecoding()) {
            spec.setDecoding(Decodings.resealed(owner(id), stored.getDecoding(), sealing.get(), random));
        }
        if (hasClearUrl(stored) && cluster.allows(FeatureLevels.SEALED_FUNCTIONS)) {
            spec.setUrl(EndpointUrls.hidden(stored.getUrl())).setSealedUrl(seal(urlOwner(id), stored.getUrl()));
        }
        return Optional.of(spec.build()).filter(next -> !next.equals(stored));
    }

    private ByteString resealed(String owner, ByteString sealed) {
        SealingKeys keys = sealing.get();
        return secret(sealed)
                .filter(secret -> !keys.hasSealed(secret))
                .flatMap(secret -> keys.open(owner, secret))
                .map(value -> seal(owner, value))
                .orElse(sealed);
    }

    /** Returns whether the settings contain the path or query of a URL in clear. */
    public static boolean hasClearUrl(FunctionSpec spec) {
        return !spec.getUrl().isEmpty() && !EndpointUrls.hidden(spec.getUrl()).equals(spec.getUrl());
    }

    /** Returns stored settings with their whole URL, or empty if none of the keys opens it. */
    public Optional<FunctionSpec> withUrl(String id, FunctionSpec stored) {
        return stored.getSealedUrl().isEmpty()
                ? Optional.of(stored)
                : open(urlOwner(id), stored.getSealedUrl(), sealing.get())
                        .map(url ->
                                stored.toBuilder().setUrl(url).clearSealedUrl().build());
    }

    /** Returns settings as users see them. */
    public static FunctionSpec hidden(FunctionSpec stored) {
        FunctionSpec.Builder shown = stored.toBuilder();
        if (stored.hasDecoding()) {
            shown.setDecoding(Decodings.hidden(stored.getDecoding()));
        }
        return shown.setUrl(stored.getUrl().isEmpty() ? "" : EndpointUrls.hidden(stored.getUrl()))
                .setAuthorization(stored.getSealedAuthorization().isEmpty() ? "" : EndpointKeys.HIDDEN)
                .clearSealedAuthorization()
                .clearSealedUrl()
                .build();
    }

    /**
     * Returns the settings of a stored function with its whole URL and its authorization.
     *
     * @throws IllegalArgumentException if none of the keys opens them
     */
    public FunctionSpec opened(FunctionInfo function) {
        FunctionSpec spec = withUrl(function.getId(), function.getSpec()).orElseThrow(() -> unknownKey("URL"));
        return spec.getSealedAuthorization().isEmpty()
                ? spec
                : spec.toBuilder()
                        .setAuthorization(open(owner(function.getId()), spec.getSealedAuthorization(), sealing.get())
                                .orElseThrow(() -> unknownKey("authorization")))
                        .build();
    }

    /**
     * Returns the decoding settings of a stored function, with their password.
     *
     * @throws IllegalArgumentException if none of the keys opens it
     */
    public Decoding openedDecoding(FunctionInfo function) {
        return Decodings.opened(owner(function.getId()), function.getSpec().getDecoding(), sealing.get());
    }

    private static IllegalArgumentException unknownKey(String secret) {
        return new IllegalArgumentException("the " + secret + " was sealed with a key that this server does not have;"
                + " add that key to security.sealing-keys, or give the function its " + secret + " again");
    }

    /** Seals a text that a function stores with its progress. */
    public ByteString sealProgress(String id, String text) {
        return seal(owner(id) + "/progress", text);
    }

    /** Opens what {@link #sealProgress} returned, or returns empty if none of the keys opens it. */
    public Optional<String> openProgress(String id, ByteString sealed) {
        return open(owner(id) + "/progress", sealed, sealing.get());
    }

    private ByteString seal(String owner, String value) {
        return OptionCodec.state(sealing.get().seal(owner, value, random)).toByteString();
    }

    private ByteString replace(String owner, ByteString stored, String value) {
        return OptionCodec.state(sealing.get().replace(owner, secret(stored), value, random))
                .toByteString();
    }

    private static Optional<String> open(String owner, ByteString sealed, SealingKeys keys) {
        return secret(sealed).flatMap(secret -> keys.open(owner, secret));
    }

    private static Optional<StoredSecret> secret(ByteString sealed) {
        if (sealed.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(OptionCodec.sealedSecret(SealedSecret.parseFrom(sealed)));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("a sealed secret of a function is unreadable", e);
        }
    }

    private static String urlOwner(String id) {
        return owner(id) + "/url";
    }

    private static String owner(String id) {
        return Functions.KIND + "/" + id;
    }
}
