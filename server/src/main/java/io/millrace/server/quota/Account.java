package io.millrace.server.quota;

import io.millrace.common.metadata.ClientQuotas;
import io.millrace.common.metadata.UserQuotas;
import io.millrace.proto.api.v1.Caller;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Who shares one rate, and which quota has it. Pure.
 *
 * @param identity whose bytes count, or {@link ClientQuotas#ALL_USERS}
 * @param clientId whose bytes count, or null for all of the identity's clients
 * @param rate in bytes per second
 */
record Account(String identity, @Nullable String clientId, Source source, Direction direction, long rate) {

    /**
     * A quota.
     *
     * @param identity as in {@link ClientQuotas.Key}
     * @param clientId as in {@link ClientQuotas.Key}, or null for the quota of a user
     */
    record Source(String identity, @Nullable String clientId) {

        /** Returns the rate in bytes per second, or 0 if there is none. */
        long rate(UserQuotas quotas, Direction direction) {
            return clientId == null
                    ? quotas.of(identity).map(direction::rateOf).orElse(0L)
                    : quotas.clients()
                            .of(new ClientQuotas.Key(identity, clientId))
                            .map(direction::rateOf)
                            .orElse(0L);
        }

        boolean exists(UserQuotas quotas) {
            return clientId == null
                    ? quotas.of(identity).isPresent()
                    : quotas.clients()
                            .of(new ClientQuotas.Key(identity, clientId))
                            .isPresent();
        }
    }

    /**
     * Finds the first quota that has the rate, in Kafka's order. A client chooses its ID, so the user always counts for more: the
     * access key, the caller, the default user and all users come in turn, each with the client's ID, the default ID and no ID.
     *
     * @param clientId empty unless the caller is a Kafka client
     * @return null if no quota applies
     */
    static @Nullable Account of(UserQuotas quotas, Caller caller, Optional<String> clientId, Direction direction) {
        String principal = caller.getPrincipal();
        List<String> owners = UserQuotas.owners(caller);
        owners.add(UserQuotas.DEFAULT);
        owners.add(ClientQuotas.ALL_USERS);
        String id = quotas.clients().byKey().isEmpty()
                ? null
                : clientId.map(Account::shortened).orElse(null);
        for (String owner : owners) {
            List<Source> sources = id == null
                    ? List.of(new Source(owner, null))
                    : List.of(new Source(owner, id), new Source(owner, ClientQuotas.DEFAULT), new Source(owner, null));
            for (Source source : sources) {
                long rate = source.rate(quotas, direction);
                if (rate > 0) {
                    String identity = owner.equals(UserQuotas.DEFAULT) ? principal : owner;
                    return new Account(identity, source.clientId() == null ? null : id, source, direction, rate);
                }
            }
        }
        return null;
    }

    /** An ID can have 32 KiB. What is left of it is still too long to be taken for one that has a quota. */
    private static String shortened(String clientId) {
        return clientId.substring(0, Math.min(clientId.length(), ClientQuotas.MAX_ID_BYTES + 1));
    }

    /** Returns whether a client can open any number of such accounts by changing its ID. */
    boolean isChosenByClient() {
        return clientId != null && ClientQuotas.DEFAULT.equals(source.clientId());
    }

    /** Returns the account that a user's client IDs share if they cannot have their own. */
    Account sharedBy(String user) {
        return new Account(user, null, source, direction, rate);
    }

    boolean isCurrent(UserQuotas quotas) {
        return source.rate(quotas, direction) == rate;
    }
}
