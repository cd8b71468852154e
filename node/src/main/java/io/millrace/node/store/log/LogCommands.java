package io.millrace.node.store.log;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.proto.storage.v1.GroupCommand;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Parses the commands of a group's log. */
public final class LogCommands {

    private LogCommands() {}

    /** Parses a command without copying its blocks, so they are valid only as long as the buffer is. */
    public static GroupCommand parse(ByteBuffer command) throws IOException {
        CodedInputStream input = UnsafeByteOperations.unsafeWrap(command).newCodedInput();
        input.enableAliasing(true);
        return GroupCommand.parseFrom(input);
    }
}
