package io.millrace.controller.log.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.storage.v1.MetadataEntry;

/** The rules: what a command changes. {@link CommandHandlers#decide} has them; anything else is for tests. */
@FunctionalInterface
public interface CommandDecider {

    /** Decides an entry's command; deterministic, without side effects. */
    Outcome decide(MetadataImage image, Stamp stamp, MetadataEntry entry);
}
