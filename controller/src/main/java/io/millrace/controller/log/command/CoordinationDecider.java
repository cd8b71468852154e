package io.millrace.controller.log.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.proto.storage.v1.CoordinationEntry;

/** The rules of consumer groups. {@link CoordinationHandlers#decide} has them; anything else is for tests. */
@FunctionalInterface
public interface CoordinationDecider {

    /** Decides a command; deterministic, without side effects. */
    CoordinationOutcome decide(CoordinationState state, MetadataImage image, Stamp stamp, CoordinationEntry command);
}
