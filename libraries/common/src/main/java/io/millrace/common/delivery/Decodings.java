package io.millrace.common.delivery;

import static io.millrace.common.delivery.FieldChecks.invalid;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.OptionCodec;
import io.millrace.proto.api.v1.Decoding;
import io.millrace.proto.storage.v1.SealedSecret;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Optional;
import java.util.regex.Pattern;

/** Validates the decoding settings of a delivery or function, and seals their password. */
public final class Decodings {

    private static final Pattern URL = Pattern.compile("https?://[^/@?#\\s]{1,300}(?:/[\\w./~-]{0,700})?");
    private static final Pattern MESSAGE = Pattern.compile("\\w[\\w.]{0,999}");
    private static final Pattern USER = Pattern.compile("[ -9;-~]{0,256}");
    private static final Pattern PASSWORD = Pattern.compile("[ -~]{0,4096}");

    private Decodings() {}

    /** Throws a MillraceException that names the bad value, if there is one. */
    public static void check(Decoding decoding, ClusterInfo cluster) {
        cluster.require(FeatureLevels.DECODING, "the decoding of records");
        if (!decoding.getMessage().isEmpty()) {
            cluster.require(FeatureLevels.TYPED_TABLES, "the choice of a Protobuf message");
            if (!MESSAGE.matcher(decoding.getMessage()).matches()) {
                throw invalid("decoding.message", decoding.getMessage(), "be a name like Order or shop.Order");
            }
        }
        String url = decoding.getRegistryUrl();
        if (url.isEmpty() ? !(decoding.getUser() + decoding.getPassword()).isEmpty() : !isUrl(url)) {
            throw invalid(
                    "decoding.registry_url",
                    url.isEmpty() ? url : EndpointUrls.hidden(url),
                    "be a URL like https://registry.example.com:8081, without a user, a password or a query");
        }
        if (!USER.matcher(decoding.getUser()).matches()) {
            throw invalid(
                    "decoding.user", EndpointKeys.HIDDEN, "have at most 256 printable ASCII characters and no colon");
        }
        if (!PASSWORD.matcher(decoding.getPassword()).matches()) {
            throw invalid("decoding.password", EndpointKeys.HIDDEN, "have at most 4096 printable ASCII characters");
        }
    }

    private static boolean isUrl(String text) {
        try {
            return URL.matcher(text).matches() && new URI(text).getHost() != null && new URI(text).getPort() <= 0xffff;
        } catch (URISyntaxException malformed) {
            return false;
        }
    }

    /**
     * Returns settings as they are stored.
     *
     * @param owner the delivery or function, to which the sealed password is bound
     * @param stored the current settings, whose password is kept if the given one is {@code ***}
     * @throws MillraceException if the stored password would be sent to another host
     */
    public static Decoding sealed(
            String owner, Decoding given, Decoding stored, SealingKeys keys, RandomSource random) {
        Decoding.Builder next = given.toBuilder().clearPassword().clearSealedPassword();
        if (given.getPassword().equals(EndpointKeys.HIDDEN)) {
            if (!stored.getSealedPassword().isEmpty() && !origin(stored).equals(origin(given))) {
                throw new MillraceException(
                        ErrorCode.INVALID_ARGUMENT,
                        "The registry is on a different host than before; specify its password again.");
            }
            next.setSealedPassword(stored.getSealedPassword());
        } else if (!given.getPassword().isEmpty()) {
            next.setSealedPassword(
                    OptionCodec.state(keys.replace(name(owner), secret(stored), given.getPassword(), random))
                            .toByteString());
        }
        return next.build();
    }

    /** Returns stored settings whose password is sealed by the current key, if any key opens it. */
    public static Decoding resealed(String owner, Decoding stored, SealingKeys keys, RandomSource random) {
        return secret(stored)
                .filter(secret -> !keys.hasSealed(secret))
                .flatMap(secret -> keys.open(name(owner), secret))
                .map(password ->
                        sealed(owner, stored.toBuilder().setPassword(password).build(), stored, keys, random))
                .orElse(stored);
    }

    /** Returns stored settings as users see them. */
    public static Decoding hidden(Decoding stored) {
        return stored.toBuilder()
                .setPassword(stored.getSealedPassword().isEmpty() ? "" : EndpointKeys.HIDDEN)
                .clearSealedPassword()
                .build();
    }

    /**
     * Returns stored settings with their password.
     *
     * @throws IllegalArgumentException if none of the keys opens it
     */
    public static Decoding opened(String owner, Decoding stored, SealingKeys keys) {
        String password = secret(stored)
                .map(secret -> keys.open(name(owner), secret)
                        .orElseThrow(() -> new IllegalArgumentException(
                                "the registry's password was sealed with a key that this server does not have; add that"
                                        + " key to security.sealing-keys, or specify the password again")))
                .orElse("");
        return stored.toBuilder().setPassword(password).clearSealedPassword().build();
    }

    private static Optional<StoredSecret> secret(Decoding stored) {
        try {
            return stored.getSealedPassword().isEmpty()
                    ? Optional.empty()
                    : Optional.of(OptionCodec.sealedSecret(SealedSecret.parseFrom(stored.getSealedPassword())));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the sealed password of a registry is unreadable", e);
        }
    }

    private static String origin(Decoding decoding) {
        URI url = URI.create(decoding.getRegistryUrl());
        return url.getScheme() + "://" + url.getAuthority();
    }

    private static String name(String owner) {
        return owner + "/registry";
    }
}
