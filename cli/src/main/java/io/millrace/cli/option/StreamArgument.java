package io.millrace.cli.option;

import picocli.CommandLine.Parameters;

/** The stream that a command is about. */
public final class StreamArgument {

    @Parameters(index = "0", paramLabel = "STREAM", description = "Name of the stream.")
    private String name = "";

    public String name() {
        return name;
    }
}
