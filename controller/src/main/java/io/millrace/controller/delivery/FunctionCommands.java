package io.millrace.controller.delivery;

import io.millrace.common.function.Functions;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.PutDefinitionCommand;

/** Builds the log entries that store functions. */
public final class FunctionCommands {

    private FunctionCommands() {}

    /** Completes a command with settings whose secrets are sealed. */
    public static MetadataEntry put(FunctionSpec sealed, PutDefinitionCommand.Builder command) {
        return MetadataCommands.putDefinition(command.setKind(Functions.KIND)
                .setSpec(sealed.toByteString())
                .setStreamName(sealed.getStreamName())
                .build());
    }
}
