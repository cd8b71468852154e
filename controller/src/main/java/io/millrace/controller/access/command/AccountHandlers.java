package io.millrace.controller.access.command;

import io.millrace.common.auth.Callers;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.AccessKeyInfo;
import io.millrace.common.metadata.AccountInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.OptionCodec;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Response;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.storage.v1.AccessKeyGone;
import io.millrace.proto.storage.v1.AccessKeyState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.SealAccessKeysCommand;
import io.millrace.proto.storage.v1.SealedAccessKey;
import io.millrace.proto.storage.v1.UpdateAccountCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Decides the commands about access keys and the account. */
public final class AccountHandlers {

    /** Every server holds all keys in memory. */
    public static final int MAX_KEYS = 10_000;

    private static final int MAX_DESCRIPTION = 256;

    private static final long MIN_MILLIS = Duration.ofHours(24).toMillis();

    private AccountHandlers() {}

    /** Adds an access key that the leader has drawn. */
    public static Outcome createKey(MetadataImage image, Stamp stamp, AccessKeyState command) {
        if (command.getDescription().length() > MAX_DESCRIPTION) {
            return CommandRefusals.constraint(
                    command.getDescription(), "description", "have length less than or equal to " + MAX_DESCRIPTION);
        }
        if (image.accessKeys().size() >= MAX_KEYS) {
            return CommandRefusals.limit("There are " + MAX_KEYS + " access keys, which is the limit; delete some.");
        }
        if (image.accessKeys().containsKey(command.getId())) {
            return CommandRefusals.inUse("Access key " + command.getId() + " already exists.");
        }
        if (!command.getUser().isEmpty()
                && image.access().identity(Callers.USER + command.getUser()).isEmpty()) {
            return new Outcome.Refused(
                    ErrorCode.RESOURCE_NOT_FOUND,
                    "There is no user " + command.getUser() + "; create it with `millrace user create`.");
        }
        AccessKeyInfo key = new AccessKeyInfo(
                command.getId(),
                OptionCodec.accessKey(command).secret(),
                command.getUser(),
                command.getDescription(),
                stamp.nowMillis());
        return new Outcome.Accepted(List.of(MetadataRecords.accessKey(key)), new Response.AccessKeyCreated(key));
    }

    /** Removes an access key. */
    public static Outcome deleteKey(MetadataImage image, AccessKeyGone command) {
        return image.accessKeys().containsKey(command.getId())
                ? Outcome.done(MetadataRecords.accessKeyGone(command.getId()))
                : new Outcome.Refused(
                        ErrorCode.RESOURCE_NOT_FOUND,
                        "There is no access key " + command.getId()
                                + "; `millrace access-key list` shows the access keys.");
    }

    /** Stores secrets as the leader has sealed them; access keys that were deleted meanwhile stay deleted. */
    public static Outcome sealKeys(MetadataImage image, SealAccessKeysCommand command) {
        List<MetadataRecord> records = new ArrayList<>();
        boolean inClear = false;
        for (SealedAccessKey sealed : command.getKeysList()) {
            Optional<AccessKeyInfo> key = image.accessKey(sealed.getId());
            if (key.isPresent()) {
                inClear |= key.get().secret() instanceof StoredSecret.Clear;
                records.add(
                        MetadataRecords.accessKey(key.get().withSecret(OptionCodec.sealedSecret(sealed.getSecret()))));
            }
        }
        return new Outcome.Accepted(records, new Response.AccessKeysSealed(inClear));
    }

    /** Asks for the throughput commitment of the account, or for its end; it lasts 24 hours at least. */
    public static Outcome update(MetadataImage image, Stamp stamp, UpdateAccountCommand command) {
        AccountInfo before = image.account();
        if (before.committed() == command.getCommitted()) {
            return new Outcome.Accepted(List.of(), new Response.AccountChanged(before));
        }
        long now = stamp.nowMillis();
        AccountInfo after = command.getCommitted()
                ? new AccountInfo(true, now, 0, now + MIN_MILLIS)
                : new AccountInfo(
                        false,
                        before.startedMillis(),
                        Math.max(now, before.earliestEndMillis()),
                        before.earliestEndMillis());
        return new Outcome.Accepted(List.of(MetadataRecords.account(after)), new Response.AccountChanged(after));
    }
}
