package io.millrace.common.metadata;

import io.millrace.common.auth.StoredSecret;

/**
 * A key that signs calls of the Kinesis protocol.
 *
 * @param id public part, as signatures name it
 * @param secret secret part; kept so that it can be opened, because a signature can be checked only with it
 * @param user whose key it is; empty = nobody in particular, who may do everything
 * @param description what it is for; may be empty
 * @param createdMillis creation time, milliseconds since the epoch
 */
public record AccessKeyInfo(String id, StoredSecret secret, String user, String description, long createdMillis) {

    /** With its secret stored in another form. */
    public AccessKeyInfo withSecret(StoredSecret other) {
        return new AccessKeyInfo(id, other, user, description, createdMillis);
    }
}
