package io.millrace.common.metadata;

import io.millrace.proto.api.v1.ClientQuota;
import io.millrace.proto.storage.v1.ClientQuotaState;
import java.util.Comparator;
import java.util.Optional;
import org.pcollections.TreePMap;

/** The quotas of Kafka's client IDs. Immutable. */
public record ClientQuotas(TreePMap<ClientQuotas.Key, ClientQuotaState> byKey) {

    /** The identity of the quotas that the clients of all users share. */
    public static final String ALL_USERS = "";

    /** The client ID of the default quotas. No other quota can have an empty one. */
    public static final String DEFAULT = "";

    /** The length of the longest client ID that can have a quota of its own. */
    public static final int MAX_ID_BYTES = 512;

    public static final ClientQuotas NONE = new ClientQuotas(TreePMap.empty());

    /**
     * What a quota applies to.
     *
     * @param identity such as {@code user/alice}, or {@link UserQuotas#DEFAULT}, or {@link ClientQuotas#ALL_USERS}
     * @param clientId or {@link ClientQuotas#DEFAULT}
     */
    public record Key(String identity, String clientId) implements Comparable<Key> {

        private static final Comparator<Key> ORDER =
                Comparator.comparing(Key::identity).thenComparing(Key::clientId);

        public static Key of(ClientQuotaState state) {
            return new Key(state.getIdentity(), state.getQuota().getClientId());
        }

        @Override
        public int compareTo(Key other) {
            return ORDER.compare(this, other);
        }
    }

    public Optional<ClientQuota> of(Key key) {
        return Optional.ofNullable(byKey.get(key)).map(ClientQuotaState::getQuota);
    }

    /** Returns whether the quota limits anything. */
    public static boolean hasRates(ClientQuota quota) {
        return quota.hasWriteBytesPerSecond() || quota.hasReadBytesPerSecond();
    }

    ClientQuotas with(ClientQuotaState state) {
        Key key = Key.of(state);
        return new ClientQuotas(hasRates(state.getQuota()) ? byKey.plus(key, state) : byKey.minus(key));
    }
}
