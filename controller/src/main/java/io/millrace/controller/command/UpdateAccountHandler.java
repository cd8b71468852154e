package io.millrace.controller.command;

import io.millrace.common.metadata.AccountInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.proto.storage.v1.UpdateAccountCommand;
import java.time.Duration;
import java.util.List;

/** Asks for the throughput commitment of the account, or for its end; it lasts 24 hours at least. */
final class UpdateAccountHandler {

    private static final long MIN_MILLIS = Duration.ofHours(24).toMillis();

    private UpdateAccountHandler() {}

    static Outcome handle(MetadataImage image, Stamp stamp, UpdateAccountCommand command) {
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
