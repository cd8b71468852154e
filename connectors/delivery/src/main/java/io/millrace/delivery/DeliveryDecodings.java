package io.millrace.delivery;

import io.millrace.client.MillraceClient;
import io.millrace.common.env.Environment;
import io.millrace.common.env.TimeSource;
import io.millrace.delivery.shard.Target;
import io.millrace.formats.registry.ClusterRegistry;
import io.millrace.proto.api.v1.Decoding;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.workers.Registries;
import io.millrace.workers.Stall;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/** Keeps a {@link DeliveryDecoding} for each active delivery that decodes its records. Thread-safe. */
final class DeliveryDecodings implements AutoCloseable {

    private final Function<Delivery, Decoding> opened;
    private final Registries registries;
    private final TimeSource time;
    private final Map<String, DeliveryDecoding> byName = new ConcurrentHashMap<>();

    DeliveryDecodings(DeliveryEngine.Settings settings, Supplier<MillraceClient> client, Environment environment) {
        opened = settings.decoding();
        registries = new Registries(
                settings.hosts(), new ClusterRegistry(() -> client.get().registry()), environment);
        time = environment.time();
    }

    /** See {@link DeliveryDecoding#revision}. */
    Optional<DeliveryDecoding.Revision> revision(Delivery delivery, Executor background) {
        try {
            return delivery.getSpec().hasDecoding()
                    ? of(delivery).revision(background)
                    : Optional.of(DeliveryDecoding.Revision.NONE);
        } catch (IllegalArgumentException unknownSealingKey) {
            return Optional.of(
                    DeliveryDecoding.Revision.NONE); // The worker's start fails with the same reason, and reports it.
        }
    }

    /** See {@link DeliveryDecoding#target}. */
    Target target(Delivery delivery, Function<Delivery, Target> targets) {
        return prepare(delivery, targets).target();
    }

    /** A target, with the {@linkplain DeliveryDecoding#defaultMessage default message} and the notice of its subject. */
    record Preparation(Target target, Optional<String> defaultMessage, String notice) {}

    /** Returns the same with what the subject has decided. */
    Preparation prepare(Delivery delivery, Function<Delivery, Target> targets) {
        if (!delivery.getSpec().hasDecoding()) {
            return new Preparation(targets.apply(delivery), Optional.empty(), "");
        }
        DeliveryDecoding decoding = of(delivery);
        return new Preparation(decoding.target(targets), decoding.defaultMessage(), decoding.notice());
    }

    /** See {@link DeliveryDecoding#defaultMessage}. The delivery must be active. */
    Optional<String> defaultMessage(Delivery delivery) {
        return Optional.ofNullable(byName.get(delivery.getName()))
                .filter(known -> known.isFor(delivery))
                .flatMap(DeliveryDecoding::defaultMessage);
    }

    /** See {@link DeliveryDecoding#withTarget}. */
    <T> T withTarget(Delivery delivery, Function<Delivery, Target> targets, Function<Target, T> work) {
        return delivery.getSpec().hasDecoding()
                ? of(delivery).withTarget(targets, work)
                : work.apply(targets.apply(delivery));
    }

    private DeliveryDecoding of(Delivery delivery) {
        Supplier<DeliveryDecoding> fresh =
                () -> new DeliveryDecoding(delivery, registries.open(opened.apply(delivery)), time);
        return delivery.getStatus() == DeliveryStatus.DELIVERY_ACTIVE
                ? byName.compute(
                        delivery.getName(),
                        (name, known) -> known != null && known.isFor(delivery) ? known : fresh.get())
                : fresh.get();
    }

    /** Throws if the servers may not call the delivery's registry. */
    void check(Delivery delivery) {
        registries.check(delivery.getSpec().getDecoding());
    }

    /** Forgets the deliveries that are no longer active in the same version. */
    void retain(List<Delivery> deliveries) {
        byName.values()
                .removeIf(known -> deliveries.stream()
                        .noneMatch(it -> it.getStatus() == DeliveryStatus.DELIVERY_ACTIVE && known.isFor(it)));
    }

    Optional<Stall> stall(String name) {
        return Optional.ofNullable(byName.get(name)).flatMap(DeliveryDecoding::stall);
    }

    @Override
    public void close() {
        registries.close();
    }
}
