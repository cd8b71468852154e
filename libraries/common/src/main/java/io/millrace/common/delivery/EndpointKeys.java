package io.millrace.common.delivery;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.OptionCodec;
import io.millrace.proto.api.v1.Decoding;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.storage.v1.SealedSecret;
import java.net.URI;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Seals the secrets of deliveries and functions for storage, opens them, and hides them in responses. The secrets are the
 * credentials of an endpoint or a schema registry, and what {@link EndpointUrls} hides of a URL. Each opens only under the name with
 * which it was sealed, so the names must never change. Thread-safe.
 */
public final class EndpointKeys {

    /** Stands in responses for a secret that is there. In an update, it keeps the stored secret. */
    public static final String HIDDEN = "***";

    /** Explains a delivery whose URL is {@linkplain #hasSealedUrl still sealed} after it was opened. */
    public static final String UNKNOWN_KEY =
            "the delivery's URL and attributes were sealed with a key that this server does"
                    + " not have; add that key to security.sealing-keys, or specify them again";

    private static final String DELIVERY = Deliveries.KIND + "/";
    private static final String FUNCTION = Functions.KIND + "/";
    private static final String URL = "/url";
    private static final String REGISTRY = "/registry";
    private static final String PROGRESS = "/progress";

    private final Supplier<SealingKeys> sealing;
    private final RandomSource random;

    /**
     * Creates a sealer.
     *
     * @param sealing the keys that are currently configured
     * @param random must be fit for secrets
     */
    public EndpointKeys(Supplier<SealingKeys> sealing, RandomSource random) {
        this.sealing = sealing;
        this.random = random;
    }

    /**
     * Returns the specification of a delivery as it is stored.
     *
     * @param stored the current one, or the default instance for a new delivery
     * @throws MillraceException if a stored credential would be sent to another host
     */
    public DeliverySpec sealed(String id, DeliverySpec given, DeliverySpec stored) {
        DeliverySpec.Builder spec = given.toBuilder();
        if (given.hasHttp()) {
            ByteString key = credential(
                    DELIVERY + id,
                    given.getHttp().getAccessKey(),
                    stored.getHttp().getSealedAccessKey(),
                    () -> recipient(withUrl(id, stored)).equals(recipient(given)),
                    "The URL points to a different host than before; specify the access key again.");
            spec.getHttpBuilder().clearAccessKey().setSealedAccessKey(key);
        }
        if (given.hasDecoding()) {
            spec.setDecoding(sealedDecoding(DELIVERY + id, given.getDecoding(), stored.getDecoding()));
        }
        return withSealedUrl(id, spec.build(), stored);
    }

    /** Does the same for a function. */
    public FunctionSpec sealed(String id, FunctionSpec given, FunctionSpec stored) {
        FunctionSpec.Builder spec = given.toBuilder().clearAuthorization().clearSealedUrl();
        if (given.hasDecoding()) {
            spec.setDecoding(sealedDecoding(FUNCTION + id, given.getDecoding(), stored.getDecoding()));
        }
        spec.setSealedAuthorization(credential(
                FUNCTION + id,
                given.getAuthorization(),
                stored.getSealedAuthorization(),
                () -> recipient(withUrl(id, stored).orElse(stored)).equals(recipient(given)),
                "The handler is on a different host than before; specify the authorization again."));
        return withSealedUrl(id, spec.build(), stored);
    }

    private Decoding sealedDecoding(String owner, Decoding given, Decoding stored) {
        ByteString password = credential(
                owner + REGISTRY,
                given.getPassword(),
                stored.getSealedPassword(),
                () -> origin(stored.getRegistryUrl()).equals(origin(given.getRegistryUrl())),
                "The registry is on a different host than before; specify its password again.");
        return given.toBuilder().clearPassword().setSealedPassword(password).build();
    }

    /** A user who may change a delivery or function may not read its credentials, so a stored one never goes to another host. */
    private ByteString credential(
            String name, String given, ByteString stored, BooleanSupplier isSameHost, String otherHostMessage) {
        if (!given.equals(HIDDEN)) {
            return given.isEmpty() ? ByteString.EMPTY : seal(name, given, stored);
        }
        if (!stored.isEmpty() && !isSameHost.getAsBoolean()) {
            throw new MillraceException(ErrorCode.INVALID_ARGUMENT, otherHostMessage);
        }
        return stored;
    }

    private static String recipient(DeliverySpec spec) {
        // An OAuth client sends its secret to the token endpoint.
        return origin(spec.getHttp().getUrl()) + " "
                + spec.getHttp().getIceberg().getOauthUrl();
    }

    private static String recipient(FunctionSpec spec) {
        return spec.getHandler() + " " + origin(spec.getUrl());
    }

    private static String origin(String text) {
        URI url = URI.create(text);
        return url.getScheme() + "://" + url.getAuthority();
    }

    private DeliverySpec withSealedUrl(String id, DeliverySpec given, DeliverySpec stored) {
        if (!hasClearUrl(given)) {
            return given;
        }
        // The value of an attribute is one line.
        String text = given.getHttp().getAttributesList().stream()
                        .map(attribute -> attribute.getValue() + "\n")
                        .collect(Collectors.joining())
                + given.getHttp().getUrl();
        DeliverySpec.Builder spec = EndpointUrls.hidden(given).toBuilder();
        spec.getHttpBuilder()
                .setSealedUrl(seal(DELIVERY + id + URL, text, stored.getHttp().getSealedUrl()));
        return spec.build();
    }

    private FunctionSpec withSealedUrl(String id, FunctionSpec given, FunctionSpec stored) {
        if (!hasClearUrl(given)) {
            return given;
        }
        return given.toBuilder()
                .setUrl(EndpointUrls.hidden(given.getUrl()))
                .setSealedUrl(seal(FUNCTION + id + URL, given.getUrl(), stored.getSealedUrl()))
                .build();
    }

    /** Returns a stored delivery's specification sealed with the current key, as far as that is possible. */
    public DeliverySpec resealed(String id, DeliverySpec stored) {
        DeliverySpec.Builder spec = withUrl(id, stored).toBuilder();
        if (stored.hasHttp()) {
            spec.getHttpBuilder()
                    .setSealedAccessKey(reseal(DELIVERY + id, stored.getHttp().getSealedAccessKey()));
        }
        if (stored.hasDecoding()) {
            spec.getDecodingBuilder()
                    .setSealedPassword(reseal(
                            DELIVERY + id + REGISTRY, stored.getDecoding().getSealedPassword()));
        }
        return withSealedUrl(id, spec.build(), stored);
    }

    /** Does the same for a function. */
    public FunctionSpec resealed(String id, FunctionSpec stored) {
        FunctionSpec.Builder spec = stored.toBuilder()
                .setSealedAuthorization(reseal(FUNCTION + id, stored.getSealedAuthorization()))
                .setSealedUrl(reseal(FUNCTION + id + URL, stored.getSealedUrl()));
        if (stored.hasDecoding()) {
            spec.getDecodingBuilder()
                    .setSealedPassword(reseal(
                            FUNCTION + id + REGISTRY, stored.getDecoding().getSealedPassword()));
        }
        return withSealedUrl(id, spec.build(), stored);
    }

    public static boolean hasSealedUrl(DeliverySpec spec) {
        return !spec.getHttp().getSealedUrl().isEmpty();
    }

    /** Returns whether a specification contains the path or query of a URL, or an attribute, in clear. */
    public static boolean hasClearUrl(DeliverySpec spec) {
        return !hasSealedUrl(spec) && !EndpointUrls.hidden(spec).equals(spec);
    }

    public static boolean hasClearUrl(FunctionSpec spec) {
        return !spec.getUrl().isEmpty() && !EndpointUrls.hidden(spec.getUrl()).equals(spec.getUrl());
    }

    /** Returns a delivery's specification without credentials. Some callers may see its URL, so that stays as it is. */
    public static DeliverySpec hidden(DeliverySpec stored) {
        DeliverySpec.Builder shown = stored.toBuilder();
        if (hasSealedUrl(stored)) {
            shown.getHttpBuilder().clearSealedUrl();
        }
        if (!stored.getHttp().getSealedAccessKey().isEmpty()) {
            shown.getHttpBuilder().clearSealedAccessKey().setAccessKey(HIDDEN);
        }
        if (stored.hasDecoding()) {
            shown.setDecoding(hiddenDecoding(stored.getDecoding()));
        }
        return shown.build();
    }

    /** Returns a function's specification as users see it. */
    public static FunctionSpec hidden(FunctionSpec stored) {
        FunctionSpec.Builder shown = stored.toBuilder();
        if (stored.hasDecoding()) {
            shown.setDecoding(hiddenDecoding(stored.getDecoding()));
        }
        return shown.setUrl(stored.getUrl().isEmpty() ? "" : EndpointUrls.hidden(stored.getUrl()))
                .setAuthorization(stored.getSealedAuthorization().isEmpty() ? "" : HIDDEN)
                .clearSealedAuthorization()
                .clearSealedUrl()
                .build();
    }

    private static Decoding hiddenDecoding(Decoding stored) {
        return stored.toBuilder()
                .setPassword(stored.getSealedPassword().isEmpty() ? "" : HIDDEN)
                .clearSealedPassword()
                .build();
    }

    /** Returns a stored delivery with its whole URL and attributes, or unchanged if none of the keys opens them. */
    public Delivery withUrl(Delivery stored) {
        return stored.toBuilder()
                .setSpec(withUrl(stored.getId(), stored.getSpec()))
                .build();
    }

    public DeliverySpec withUrl(String id, DeliverySpec stored) {
        Optional<String> text = open(DELIVERY + id + URL, stored.getHttp().getSealedUrl());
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

    /** Returns a stored function's specification with its whole URL, or empty if none of the keys opens it. */
    public Optional<FunctionSpec> withUrl(String id, FunctionSpec stored) {
        return stored.getSealedUrl().isEmpty()
                ? Optional.of(stored)
                : open(FUNCTION + id + URL, stored.getSealedUrl())
                        .map(url ->
                                stored.toBuilder().setUrl(url).clearSealedUrl().build());
    }

    /**
     * Returns the access key of a stored delivery, or an empty string if it has none.
     *
     * @throws IllegalArgumentException if none of the keys opens it
     */
    public String accessKey(Delivery delivery) {
        return openCredential(
                        DELIVERY + delivery.getId(),
                        delivery.getSpec().getHttp().getSealedAccessKey())
                .orElseThrow(() -> unknownKey("endpoint's access key", "set the delivery's access key"));
    }

    /** Returns a stored function's specification with its whole URL and its authorization, or fails like {@link #accessKey}. */
    public FunctionSpec opened(FunctionInfo function) {
        FunctionSpec spec = withUrl(function.getId(), function.getSpec())
                .orElseThrow(() -> unknownKey("URL", "give the function its URL"));
        String authorization = openCredential(FUNCTION + function.getId(), spec.getSealedAuthorization())
                .orElseThrow(() -> unknownKey("authorization", "give the function its authorization"));
        return spec.toBuilder().setAuthorization(authorization).build();
    }

    /** Returns the decoding settings of a stored delivery with their password, or fails like {@link #accessKey}. */
    public Decoding decoding(Delivery delivery) {
        return openedDecoding(DELIVERY + delivery.getId(), delivery.getSpec().getDecoding());
    }

    public Decoding decoding(FunctionInfo function) {
        return openedDecoding(FUNCTION + function.getId(), function.getSpec().getDecoding());
    }

    private Decoding openedDecoding(String owner, Decoding stored) {
        String password = openCredential(owner + REGISTRY, stored.getSealedPassword())
                .orElseThrow(() -> unknownKey("registry's password", "specify the password"));
        return stored.toBuilder().setPassword(password).clearSealedPassword().build();
    }

    private Optional<String> openCredential(String name, ByteString sealed) {
        return sealed.isEmpty() ? Optional.of("") : open(name, sealed);
    }

    private static IllegalArgumentException unknownKey(String secret, String fix) {
        return new IllegalArgumentException("the " + secret + " was sealed with a key that this server does not have;"
                + " add that key to security.sealing-keys, or " + fix + " again");
    }

    /** Seals a text that a function stores with its progress. */
    public ByteString sealProgress(String id, String text) {
        return seal(FUNCTION + id + PROGRESS, text, ByteString.EMPTY);
    }

    /** Opens what {@link #sealProgress} returned, or returns empty if none of the keys opens it. */
    public Optional<String> openProgress(String id, ByteString sealed) {
        return open(FUNCTION + id + PROGRESS, sealed);
    }

    /** An unchanged value keeps its stored form, so that an update without changes restarts nothing. */
    private ByteString seal(String name, String value, ByteString stored) {
        return OptionCodec.state(sealing.get().replace(name, parse(name, stored), value, random))
                .toByteString();
    }

    private ByteString reseal(String name, ByteString stored) {
        return open(name, stored).map(value -> seal(name, value, stored)).orElse(stored);
    }

    private Optional<String> open(String name, ByteString sealed) {
        return parse(name, sealed).flatMap(secret -> sealing.get().open(name, secret));
    }

    private static Optional<StoredSecret> parse(String name, ByteString sealed) {
        try {
            return sealed.isEmpty()
                    ? Optional.empty()
                    : Optional.of(OptionCodec.sealedSecret(SealedSecret.parseFrom(sealed)));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the sealed secret of " + name + " is unreadable", e);
        }
    }
}
