package io.millrace.server.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.millrace.access.ArnScope;
import io.millrace.access.ClusterPolicies;
import io.millrace.access.KeptDenies;
import io.millrace.access.Permission;
import io.millrace.access.RequestTags;
import io.millrace.access.ResourceNames;
import io.millrace.access.TagContext;
import io.millrace.access.policy.AccessRequest;
import io.millrace.access.policy.Decision;
import io.millrace.access.service.Effect;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.TimeSource;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.KeptRules;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.storage.v1.IdentityState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Keeps whoever is explicitly denied reading a stream from its copies, and from their copies. Thread-safe. */
final class OriginDenies {

    private static final long MAX_COMPILED_BYTES = 16 << 20;
    private static final int COMPILED_OVERHEAD = 2048;

    /** Decides a permission by the policies of this cluster, as if the caller had asked for it. */
    @FunctionalInterface
    interface Direct {
        Optional<String> refusal(Caller caller, Permission permission);
    }

    /** @param rules those that count for a caller, which for some excludes the resource policy */
    private record Rules(String account, String arn, KeptRules rules) {}

    private final Supplier<MetadataImage> image;
    private final Supplier<ResourceNames> names;
    private final BooleanSupplier enforcesResourcePolicies;
    private final TimeSource time;
    private final Direct direct;
    private final Cache<Rules, ClusterPolicies> compiled = Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(MAX_COMPILED_BYTES)
            .weigher((Rules key, ClusterPolicies value) ->
                    COMPILED_OVERHEAD + key.rules().getSerializedSize())
            .build();

    OriginDenies(
            Supplier<MetadataImage> image,
            Supplier<ResourceNames> names,
            BooleanSupplier enforcesResourcePolicies,
            TimeSource time,
            Direct direct) {
        this.image = image;
        this.names = names;
        this.enforcesResourcePolicies = enforcesResourcePolicies;
        this.time = time;
        this.direct = direct;
    }

    /** Returns why a caller lacks a permission because of an origin. A stream without origins costs one lookup. */
    Optional<String> refusal(Caller caller, Permission permission) {
        MetadataImage now = image.get();
        StreamInfo copy = readBy(permission, now).orElse(null);
        if (copy == null || CopyOrigins.stored(copy).isEmpty()) {
            return Optional.empty();
        }
        List<String> onStreams = actionsOnStreams(caller, permission);
        for (StreamOrigin origin : CopyOrigins.withAncestors(now, CopyOrigins.stored(copy))) {
            Optional<String> refusal = (origin.getQueue() ? List.of(ArnScope.RECEIVE) : onStreams)
                    .stream()
                            .flatMap(action -> refusal(caller, action, origin, now).stream())
                            .findFirst();
            if (refusal.isPresent()) {
                return Optional.of(refusal.get() + ". " + permission.resource() + " has copies of records of "
                        + origin.getStreamName()
                        + (origin.getClusterId().isEmpty() ? "" : " in cluster " + origin.getClusterId())
                        + ", so that Deny covers it too. `millrace stream origins " + copy.name()
                        + "` shows its origins");
            }
        }
        return Optional.empty();
    }

    /** A Deny of polling an origin also covers subscriptions to the copy, unless the caller must subscribe to that too. */
    private List<String> actionsOnStreams(Caller caller, Permission permission) {
        String polling = Effect.READS.actions().getFirst();
        if (permission.action().equals(polling) || permission.action().equals(ArnScope.RECEIVE)) {
            return List.of(polling);
        }
        return direct.refusal(caller, Permission.unlessDenied(polling, permission.resource()))
                        .isPresent()
                ? List.of(permission.action())
                : Effect.READS.actions();
    }

    /** A subscription through a consumer also needs its action on the stream. The name of a deleted stream belongs to another. */
    private static Optional<StreamInfo> readBy(Permission permission, MetadataImage image) {
        String arn = permission.resource();
        if (permission.action().equals(ArnScope.RECEIVE)) {
            return image.stream(Queues.ownStream(arn.substring(arn.lastIndexOf(':') + 1)));
        }
        return Effect.READS.actions().contains(permission.action())
                        && permission.deletedTags().isEmpty()
                ? image.stream(arn.substring(arn.indexOf('/') + 1))
                : Optional.empty();
    }

    private Optional<String> refusal(Caller caller, String action, StreamOrigin origin, MetadataImage now) {
        ResourceNames own = names.get();
        ArnScope scope = new ArnScope(own.region(), own.account());
        Optional<StreamInfo> named = now.stream(origin.getStreamName());
        Optional<StreamInfo> present = now.stream(CopyOrigins.localUid(origin));
        // The stream that has the origin's name is the origin itself, or has replaced it.
        Optional<String> refusal = named.flatMap(stream ->
                direct.refusal(caller, Permission.unlessDenied(action, scope.of(stream.name(), origin.getQueue()))));
        if (refusal.isPresent()) {
            return refusal;
        }
        Stream<StreamOrigin> others =
                present.isPresent() && present.get().name().equals(origin.getStreamName())
                        ? Stream.of(origin).filter(StreamOrigin::hasKept)
                        : present.map(stream -> CopyOrigins.withRules(now, origin, stream))
                                .orElseGet(() -> Stream.of(origin));
        return others.flatMap(other -> {
                    Permission permission = Permission.unlessDenied(
                                    action, scope.of(other.getStreamName(), other.getQueue()))
                            .onDeleted(other.getKept().getTagsMap());
                    return direct
                            .refusal(caller, permission)
                            .or(() -> byKeptRules(caller, action, other, scope, now))
                            .stream();
                })
                .findFirst();
    }

    /** Identities of the same name are the same, and a caller's groups of either cluster count. */
    private Optional<String> byKeptRules(
            Caller caller, String action, StreamOrigin origin, ArnScope own, MetadataImage now) {
        boolean withResourcePolicy = Callers.isKnown(caller)
                && (!origin.getClusterId().isEmpty() || enforcesResourcePolicies.getAsBoolean());
        KeptRules kept = withResourcePolicy
                ? origin.getKept()
                : origin.getKept().toBuilder().clearResourcePolicy().build();
        if (!KeptDenies.hasDenies(kept)) {
            return Optional.empty();
        }
        ArnScope scope = new ArnScope(kept.getRegion(), kept.getAccount()).or(own);
        String arn = scope.of(origin.getStreamName(), origin.getQueue());
        ClusterPolicies policies = compiled.get(new Rules(scope.account(), arn, kept), OriginDenies::compile);
        Caller withGroups = caller.toBuilder()
                .addAllGroups(now.access()
                        .identity(caller.getPrincipal())
                        .<List<String>>map(IdentityState::getGroupsList)
                        .orElse(List.of()))
                .build();
        AccessRequest request = policies.request(
                withGroups,
                Permission.unlessDenied(action, arn),
                new CallContext(
                        caller,
                        time,
                        new ResourceNames(
                                scope.region(),
                                scope.account(),
                                origin.getClusterId(),
                                names.get().lookup()),
                        new TagContext(now, arn, RequestTags.NONE, Optional.of(kept.getTagsMap()))));
        return Optional.of(policies.decide(request))
                .filter(decision -> decision.outcome() == Decision.Outcome.EXPLICITLY_DENIED)
                .map(decision -> decision.refusal(request));
    }

    private static ClusterPolicies compile(Rules key) {
        String policy = key.rules().getResourcePolicy();
        return ClusterPolicies.ofOneResource(
                key.account(),
                KeptDenies.asRules(key.rules()),
                policy.isEmpty() ? Map.of() : Map.of(key.arn(), policy));
    }
}
