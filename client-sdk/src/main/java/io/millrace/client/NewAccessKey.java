package io.millrace.client;

/**
 * A newly created access key and its secret. The secret cannot be retrieved again.
 *
 * @param key the description of the key
 * @param secret the secret with which requests are signed
 */
public record NewAccessKey(AccessKeyDescription key, String secret) {

    /** Returns a string that omits the secret, so that the secret is never logged. */
    @Override
    public String toString() {
        return "NewAccessKey[key=" + key + "]";
    }
}
