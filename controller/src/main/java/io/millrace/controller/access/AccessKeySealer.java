package io.millrace.controller.access;

import io.millrace.access.StoredPasswords;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.env.RandomSource;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.AccessKeyInfo;
import io.millrace.common.metadata.AccessRules;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.access.command.PasswordCommands;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.delivery.FunctionCommands;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import io.millrace.proto.storage.v1.ResealPasswordsCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the access keys whose secrets lie in clear, or are sealed with another key than the present one, also those of HTTP endpoints that
 * are delivered to. Serial executor only, on the leading controller.
 */
public final class AccessKeySealer {

    private static final Logger LOG = LoggerFactory.getLogger(AccessKeySealer.class);

    private static final int MAX_BATCH_BYTES = 256 << 10;

    private final Supplier<SealingKeys> sealing;
    private final RandomSource random;
    private final EndpointKeys endpointKeys;
    private List<String> closed = List.of();
    private @Nullable Seen settled;

    /** What the sealing of the other secrets depends on. */
    private record Seen(Definitions definitions, AccessRules access, SealingKeys keys) {}

    public AccessKeySealer(Supplier<SealingKeys> sealing, RandomSource random) {
        this.sealing = sealing;
        this.random = random;
        endpointKeys = new EndpointKeys(sealing, random);
    }

    /** The command that seals them; empty when there are none. */
    public Optional<MetadataEntry> due(MetadataImage image) {
        SealingKeys keys = sealing.get();
        TreeMap<String, StoredSecret.Sealed> sealed = new TreeMap<>();
        List<String> unknown = new ArrayList<>();
        for (AccessKeyInfo key : image.accessKeys().values()) {
            if (!keys.hasSealed(key.secret())) {
                keys.open(key.id(), key.secret())
                        .ifPresentOrElse(
                                secret -> sealed.put(key.id(), keys.seal(key.id(), secret, random)),
                                () -> unknown.add(key.id()));
            }
        }
        tell(unknown);
        if (sealed.isEmpty()) {
            return otherSecrets(image, keys);
        }
        LOG.info("Sealing the secrets of {} access keys with the key {}", sealed.size(), keys.fingerprint());
        return Optional.of(MetadataCommands.sealAccessKeys(sealed));
    }

    /** Seals the secrets of one delivery, one function or some users at a time. */
    private Optional<MetadataEntry> otherSecrets(MetadataImage image, SealingKeys keys) {
        Seen now = new Seen(image.definitions(), image.access(), keys);
        if (now.equals(settled)) {
            return Optional.empty();
        }
        Optional<MetadataEntry> due =
                deliverySecret(image).or(() -> functionSecret(image)).or(() -> passwords(image, keys));
        if (due.isEmpty()) {
            settled = now;
        }
        return due;
    }

    private Optional<MetadataEntry> passwords(MetadataImage image, SealingKeys keys) {
        ResealPasswordsCommand.Builder command = ResealPasswordsCommand.newBuilder();
        int bytes = 0;
        for (IdentityState before : image.access().identities().values()) {
            IdentityState after = StoredPasswords.resealed(before, keys, random);
            if (!after.equals(before)) {
                command.addBefore(before).addAfter(after);
                bytes += after.getSerializedSize();
            }
            if (bytes > MAX_BATCH_BYTES) {
                break;
            }
        }
        return bytes == 0 ? Optional.empty() : Optional.of(PasswordCommands.reseal(command.build()));
    }

    private Optional<MetadataEntry> deliverySecret(MetadataImage image) {
        return defined(image, Deliveries.KIND)
                .flatMap(delivery -> resealed(delivery).stream())
                .findFirst();
    }

    private Optional<MetadataEntry> resealed(DefinitionState delivery) {
        String id = delivery.getId();
        DeliverySpec stored = Deliveries.spec(delivery.getSpec());
        DeliverySpec next = endpointKeys.resealed(id, stored);
        return next.equals(stored)
                ? Optional.empty()
                : Optional.of(MetadataCommands.putDefinition(PutDefinitionCommand.newBuilder()
                        .setKind(delivery.getKind())
                        .setName(delivery.getName())
                        .setId(id)
                        .setSeenVersion(delivery.getVersion())
                        .setSpec(next.toByteString())
                        .setStreamName(delivery.getStreamName())
                        .setResealed(true)
                        .build()));
    }

    private Optional<MetadataEntry> functionSecret(MetadataImage image) {
        return defined(image, Functions.KIND)
                .flatMap(function -> resealedFunction(function).stream())
                .findFirst();
    }

    private Optional<MetadataEntry> resealedFunction(DefinitionState function) {
        FunctionSpec stored = Functions.spec(function);
        FunctionSpec next = endpointKeys.resealed(function.getId(), stored);
        return next.equals(stored)
                ? Optional.empty()
                : Optional.of(FunctionCommands.put(
                        next,
                        PutDefinitionCommand.newBuilder()
                                .setName(function.getName())
                                .setSeenVersion(function.getVersion())));
    }

    /** Returns whether the secret part of a URL is stored in clear. Thread-safe. */
    public static boolean hasClearUrls(MetadataImage image) {
        return defined(image, Functions.KIND).map(Functions::spec).anyMatch(EndpointKeys::hasClearUrl)
                || defined(image, Deliveries.KIND)
                        .anyMatch(delivery -> EndpointKeys.hasClearUrl(Deliveries.spec(delivery.getSpec())));
    }

    private static Stream<DefinitionState> defined(MetadataImage image, String kind) {
        return image.definitions().of(kind).stream()
                .filter(definition -> definition.getStage() != DefinitionStage.DEFINITION_STAGE_DELETING);
    }

    private void tell(List<String> unknown) {
        if (!unknown.equals(closed) && !unknown.isEmpty()) {
            LOG.warn(
                    "The access keys {} cannot sign requests, because they were sealed with another key. Add that key to"
                            + " security.sealing-keys, or create new access keys",
                    unknown);
        }
        closed = unknown;
    }
}
