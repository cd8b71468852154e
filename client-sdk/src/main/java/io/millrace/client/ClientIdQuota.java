package io.millrace.client;

import java.util.Optional;
import java.util.OptionalLong;

/**
 * The rates of the Kafka clients that have a client ID. Each is empty if the quota does not have it.
 *
 * @param user as in {@link UserQuota}, for the clients of one user; if empty, see {@code defaultUser}
 * @param defaultUser true if each user gets the rates for its own clients; false, without a user, if the clients of all users share them
 * @param clientId the {@code client.id}; empty for the default, which each client ID gets for itself
 * @param writeBytesPerSecond the write rate on each server
 * @param readBytesPerSecond the read rate on each server
 */
public record ClientIdQuota(
        Optional<String> user,
        boolean defaultUser,
        Optional<String> clientId,
        OptionalLong writeBytesPerSecond,
        OptionalLong readBytesPerSecond) {

    /**
     * Checks whose quota it is.
     *
     * @param user the name of one user, or empty
     * @param defaultUser whether it is the default for users
     * @param clientId the client ID, or empty for the default
     * @param writeBytesPerSecond the write rate on each server
     * @param readBytesPerSecond the read rate on each server
     * @throws IllegalArgumentException if it names both a user and the default user
     */
    public ClientIdQuota {
        if (defaultUser && user.isPresent()) {
            throw new IllegalArgumentException(
                    "The quota names both " + user.get() + " and the default user. Choose one.");
        }
    }
}
