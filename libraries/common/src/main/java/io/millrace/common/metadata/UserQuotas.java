package io.millrace.common.metadata;

import io.millrace.common.auth.Callers;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.Quota;
import io.millrace.proto.storage.v1.ClientQuotaState;
import io.millrace.proto.storage.v1.QuotaState;
import io.millrace.proto.storage.v1.StreamCreatorState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import org.pcollections.TreePMap;

/**
 * The quotas of a cluster's users. Immutable.
 *
 * @param byIdentity by names such as {@code user/alice}, and {@link #DEFAULT}
 * @param streamCreators the identity toward whose quota a stream counts, by the stream's UID
 * @param clients the quotas that depend on a Kafka client's ID
 */
public record UserQuotas(
        TreePMap<String, QuotaState> byIdentity, TreePMap<Long, String> streamCreators, ClientQuotas clients) {

    /** The identity of the default quota. */
    public static final String DEFAULT = "*";

    public static final UserQuotas NONE = new UserQuotas(TreePMap.empty(), TreePMap.empty(), ClientQuotas.NONE);

    public boolean isEmpty() {
        return byIdentity.isEmpty() && clients.byKey().isEmpty();
    }

    /** Returns the number of quotas, including those of client IDs. */
    public int size() {
        return byIdentity.size() + clients.byKey().size();
    }

    public Optional<Quota> of(String identity) {
        return Optional.ofNullable(byIdentity.get(identity)).map(QuotaState::getQuota);
    }

    /** Returns whose limit applies to a caller: the first of its access key, itself and its namesake that has the limit, or else itself. */
    public String account(Caller caller, ToLongFunction<Quota> limit) {
        return owners(caller).stream()
                .filter(owner -> hasOwn(owner, limit))
                .findFirst()
                .orElse(caller.getPrincipal());
    }

    /** Returns the identities whose quotas can apply to a caller, with the most specific first. The caller may change the list. */
    public static List<String> owners(Caller caller) {
        List<String> owners = new ArrayList<>();
        // An anonymous caller may name a key without having proved it.
        if (!caller.getAccessKeyId().isEmpty() && Callers.isKnown(caller)) {
            owners.add(Callers.USER + caller.getAccessKeyId());
        }
        owners.add(caller.getPrincipal());
        Callers.namesake(caller.getPrincipal()).ifPresent(owners::add);
        return owners;
    }

    /** Returns whether the identity has a limit that is not the default. */
    public boolean hasOwn(String identity, ToLongFunction<Quota> limit) {
        return value(identity, limit) > 0;
    }

    /** Returns the identity's own limit, or else the default, or else {@link Long#MAX_VALUE}. */
    public long max(String identity, ToLongFunction<Quota> limit) {
        long max = value(hasOwn(identity, limit) ? identity : DEFAULT, limit);
        return max > 0 ? max : Long.MAX_VALUE;
    }

    /** Returns the value of the label {@code user}. Users of the default share one, because there can be any number of them. */
    public String label(String identity, ToLongFunction<Quota> limit) {
        return hasOwn(identity, limit) ? identity : "default";
    }

    private long value(String identity, ToLongFunction<Quota> limit) {
        return limit.applyAsLong(of(identity).orElse(Quota.getDefaultInstance()));
    }

    /** Returns whether the quota limits anything. */
    public static boolean hasLimits(Quota quota) {
        return quota.hasWriteBytesPerSecond()
                || quota.hasReadBytesPerSecond()
                || quota.hasMaxConnections()
                || quota.hasMaxStreams()
                || quota.hasMaxGroups();
    }

    UserQuotas with(QuotaState state) {
        return new UserQuotas(
                hasLimits(state.getQuota())
                        ? byIdentity.plus(state.getIdentity(), state)
                        : byIdentity.minus(state.getIdentity()),
                streamCreators,
                clients);
    }

    UserQuotas with(ClientQuotaState state) {
        return new UserQuotas(byIdentity, streamCreators, clients.with(state));
    }

    UserQuotas with(StreamCreatorState creator) {
        return new UserQuotas(byIdentity, streamCreators.plus(creator.getStreamUid(), creator.getIdentity()), clients);
    }

    UserQuotas withoutStream(long uid) {
        return new UserQuotas(byIdentity, streamCreators.minus(uid), clients);
    }
}
